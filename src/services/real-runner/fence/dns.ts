/** The name server within the fence (RFC 1035). Every name leads to Lightcone's listeners. */

/** It is in no private range, because services refuse to send webhooks there. No packet to it leaves the fence. */
export const ADDRESS_OF_ALL_NAMES = '100.128.0.1';
/** The names of read replicas resolve to this address instead, so that the listeners can recognise connections to a replica. */
export const ADDRESS_OF_REPLICAS = '100.128.0.2';

const HEADER_BYTES = 12;
const TYPES = { address: 1, mailServer: 15 } as const;
const NO_SUCH_NAME = 3;
/** An authoritative response, with recursion. */
const RESPONSE_FLAGS = 0x8580;
const NAME_IN_QUESTION = [0xc0, HEADER_BYTES];
const CLASS_AND_LIFETIME = [0, 1, 0, 0, 0, 60];

/** Null for bytes that are no query. */
export function answerQuery(query: Buffer, isKnown: (name: string) => boolean, replicaNames: readonly string[] = []): Buffer | null {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length));
    at += 1 + length;
  }
  const end = at + 5;
  if (end > query.length) return null;
  const type = query.readUInt16BE(at + 1);
  const name = labels.join('.').toLowerCase();
  const [exists, address] = [isKnown(name), replicaNames.includes(name) ? ADDRESS_OF_REPLICAS : ADDRESS_OF_ALL_NAMES];
  // Validators of mail addresses ask for the mail server of a domain.
  const records = { [TYPES.address]: address.split('.').map(Number), [TYPES.mailServer]: [0, 10, ...NAME_IN_QUESTION] };
  const data = exists ? records[type as keyof typeof records] : undefined;
  const header = Buffer.alloc(HEADER_BYTES);
  query.copy(header, 0, 0, 2);
  header.writeUInt16BE(RESPONSE_FLAGS | (exists ? 0 : NO_SUCH_NAME), 2);
  header.writeUInt16BE(1, 4);
  header.writeUInt16BE(data === undefined ? 0 : 1, 6);
  const record = data === undefined ? [] : [...NAME_IN_QUESTION, 0, type, ...CLASS_AND_LIFETIME, 0, data.length, ...data];
  return Buffer.concat([header, query.subarray(HEADER_BYTES, end), Buffer.from(record)]);
}
