/** What RabbitMQ calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

export const rabbitmqWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'node', leaderless: true };
