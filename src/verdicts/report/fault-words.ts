/** Faults in words, for stories and reports. */
import type { Fault } from '../scenario/index.ts';
import { incidentInWords } from './incident-words.ts';

const list = (names: readonly string[]): string => names.join(', ');

/** Describes a fault without its times. */
export function faultInWords(fault: Fault): string {
  if ('inWords' in fault && typeof fault.inWords === 'string') return fault.inWords;
  switch (fault.fault) {
    case 'partition':
      return partitionInWords(fault);
    case 'loss':
      return `${Math.round(fault.rate * 100)} % of messages are lost${on(fault.links)}`;
    case 'delay':
      return `messages take ${fault.minMs} to ${fault.maxMs} ms${on(fault.links)}`;
    case 'duplicate':
      return `${Math.round(fault.rate * 100)} % of messages arrive twice${on(fault.links)}`;
    case 'reorder':
      return `${Math.round(fault.rate * 100)} % of messages overtake others${on(fault.links)}`;
    case 'bandwidth':
      return `no more than ${fault.bytesPerSecond} bytes a second get through${on(fault.links)}`;
    case 'half-open':
      return `open connections fall silent without an error${on(fault.links)}`;
    case 'slow-close':
      return `the end of a connection arrives ${fault.closeMs} ms late${on(fault.links)}`;
    case 'reset':
      return `open connections are reset${on(fault.links)}`;
    case 'clock-jump':
      return `the clock of ${fault.node} jumps by ${fault.byMs} ms`;
    case 'clock-drift':
      return `the clock of ${fault.node} runs ${Math.abs(fault.ppm)} ppm too ${fault.ppm < 0 ? 'slow' : 'fast'}`;
    case 'slow-disk':
      return `each write of ${fault.node} takes ${fault.syncMs} ms to become durable`;
    case 'version':
      return `${fault.node} starts again as version ${fault.version}`;
    case 'adversary':
      return `${fault.node} lies (${fault.behaviour})`;
    case 'action':
      if (fault.name === 'lose-answer') return `${fault.node}: its next answer is lost`;
      return incidentInWords(fault.name, fault.node, fault.options) ?? `the operator's ${fault.name} on ${fault.node}`;
    default:
      return `${fault.node}: ${nodeFaults[fault.fault]}`;
  }
}

const nodeFaults = {
  kill: 'killed',
  pause: 'stands still',
  restart: 'killed and started again at once',
  'disk-loss': 'killed, its disk is lost',
  'torn-write': 'killed in the middle of a write',
  'power-loss': 'its power is cut, what was not forced to the disk is gone',
  'disk-full': 'its disk is full',
} as const;

const on = (links: readonly string[] | undefined): string => (links === undefined ? '' : ` (${list(links)})`);

function partitionInWords(fault: Fault & { fault: 'partition' }): string {
  switch (fault.shape) {
    case 'groups':
      return `partition ${fault.groups.map((group) => `{${list(group)}}`).join(' | ')}`;
    case 'one-way':
      return `what ${fault.from.length === 1 ? `${list(fault.from)} says` : `{${list(fault.from)}} say`} does not reach {${list(fault.to)}}`;
    case 'bridge':
      return `two halves that only ${fault.bridge} connects`;
    case 'ring':
      return 'each node hears only its two neighbours';
    case 'isolate':
      return `${fault.node} is cut off`;
  }
}
