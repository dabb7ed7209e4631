/** Recognises the statements that a client sends to MySQL, so that faults can be aimed at them. */
import { mostImportant, type RequestReader, type ServiceRequest } from '../requests.ts';
import { LONGEST_SQL, requestOfSql } from '../sql-requests.ts';
import { inStandardSql } from './dialect.ts';
import { commands, type Packet, Packets, sqlIn } from './packets.ts';

/** With this id, MariaDB's client executes the statement that it has just prepared. */
export const LATEST_STATEMENT = 0xff_ff_ff_ff;

export class MysqlRequests implements RequestReader {
  readonly #packets = new Packets();
  /** Prepared statements by id. The server chooses the id, so a new one is taken for the latest statement. */
  readonly #prepared = new Map<number, ServiceRequest | undefined>();

  read(data: Buffer): ServiceRequest | null {
    return mostImportant(this.#packets.add(data).flatMap((packet) => this.#readPacket(packet) ?? []));
  }

  #readPacket({ sequence, payload }: Packet): ServiceRequest | undefined {
    if (sequence === 1) return { kind: 'login', statement: '' };
    if (sequence !== 0) return undefined;
    const request = (): ServiceRequest => requestOfSql(inStandardSql(sqlIn(payload.subarray(0, LONGEST_SQL))));
    if (payload[0] === commands.query) return request();
    if (payload[0] === commands.prepare) this.#prepared.set(LATEST_STATEMENT, request());
    if (payload[0] !== commands.execute || payload.length < 5) return undefined;
    const id = payload.readUInt32LE(1);
    if (!this.#prepared.has(id)) this.#prepared.set(id, this.#prepared.get(LATEST_STATEMENT));
    return this.#prepared.get(id);
  }
}
