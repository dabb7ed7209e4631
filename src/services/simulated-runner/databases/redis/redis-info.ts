/** The answer to `INFO` describes the real machine, such as its memory and its paths. A run that saw that would not repeat. */

/** As the first word of an array, or as an inline command. */
const ASKS_INFO = /\*\d+\r\n\$4\r\ninfo\r\n|(?<!\$\d+\r\n)^info( .*)?$/gim;
/** A bulk string or a verbatim string that begins with the title of a section. */
const INFO_REPLY = /([$=])(\d+)\r\n(?=(?:txt:)?# [A-Z]\w+\r\n)/g;
const SIMULATED_FIELDS = new RegExp(
  `^(${[
    '(redis|valkey)_(version|mode)|server_(name|mode|time_usec)|run_id|process_id|uptime_in_\\w+|hz',
    '(connected|blocked|pubsub)_clients|maxmemory(_human|_policy)?|(async_)?loading|aof_enabled|\\w+_status',
    'total_(connections_received|commands_processed)|(expired|evicted)_keys|keyspace_\\w+|pubsub_(channels|patterns)',
    'role|connected_slaves|cluster_enabled|db\\d+|(cmd|error)stat_.+',
  ].join('|')})$`,
);

/** Of a server with replicas, and of a Sentinel. */
const CLUSTER_FIELDS = /^((master|slave|replica|sentinel|second_repl|min_slaves)_\w+|(master|slave)\d+|sync_(full|partial_\w+))$/;

/** Other numbers become 0, and other texts are left out. */
const withoutMachine = (info: string, isInCluster: boolean): string =>
  info.replace(/^(?!txt:#)([^#:\r\n]+):(.*)\r\n/gm, (line, field: string, value: string) => {
    if (SIMULATED_FIELDS.test(field) || (isInCluster && CLUSTER_FIELDS.test(field))) return line;
    return /^-?[\d.]+[%BKMG]?$/.test(value) ? `${field}:0\r\n` : '';
  });

/** Watches one connection. Replies are changed only while it has an `INFO` outstanding. */
export class InfoFilter {
  readonly #isInCluster: boolean;
  #outstanding = 0;

  constructor(isInCluster = false) {
    this.#isInCluster = isInCluster;
  }

  request(data: Buffer): void {
    this.#outstanding += data.toString('latin1').match(ASKS_INFO)?.length ?? 0;
  }

  reply(data: Buffer): Buffer {
    if (this.#outstanding === 0) return data;
    const text = data.toString('latin1');
    let [result, done] = ['', 0];
    for (const { 0: head, 1: type, 2: length, index } of text.matchAll(INFO_REPLY)) {
      if (this.#outstanding === 0 || index < done) continue;
      this.#outstanding--;
      const end = index + head.length + Number(length);
      const info = withoutMachine(text.slice(index + head.length, end), this.#isInCluster);
      result += `${text.slice(done, index)}${type}${info.length}\r\n${info}`;
      done = end;
    }
    return Buffer.from(result + text.slice(done), 'latin1');
  }
}
