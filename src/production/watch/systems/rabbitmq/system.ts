/** RabbitMQ as a system that can be watched. */
import { askedBy } from '../asked-by.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { lookAtRabbitmq } from './look-at-rabbitmq.ts';
import { rabbitmqWords } from './words.ts';

export const rabbitmq: SystemDefinition = {
  name: 'rabbitmq',
  title: 'RabbitMQ',
  schemes: ['rabbitmq'],
  words: rabbitmqWords,
  needsMajority: true,
  unit: null,
  position: () => '',
  ...askedBy({ system: "RabbitMQ's management", scheme: 'rabbitmq', port: 15_672, login: true }, lookAtRabbitmq),
};
