import { expect, test } from 'vitest';
import { LightconeError } from '../../base/core/index.ts';
import { type History, NONE, readTrace, TraceReader, type ViewReadOptions } from './index.ts';

/** `process f key argument result status` of each operation. */
function rows(history: History): string[] {
  const value = (id: number): string => (id === NONE ? '-' : JSON.stringify(history.values[id]));
  return Array.from({ length: history.count }, (_, i) => {
    const key = history.key[i] as number;
    const seen = [history.expected, history.argument, history.result].map((column) => value(column[i] as number));
    const status = ['ok', 'fail', 'info'][history.status[i] as number];
    return [history.process[i], history.functions[history.f[i] as number], key === NONE ? '-' : history.keys[key], ...seen, status].join(
      ' ',
    );
  });
}

function refusal(text: string | Uint8Array, options: ViewReadOptions = {}): string {
  try {
    readTrace(text, { source: 'in', ...options });
  } catch (error) {
    if (error instanceof LightconeError) return `${error.code} ${error.message}`;
    throw error;
  }
  return 'accepted';
}

const at = (...times: readonly string[]): string =>
  times.map((time, i) => `{:process 0 :type ${i % 2 === 0 ? ':invoke' : ':ok'} :f :read :value nil :time ${time}}`).join('\n');

test.each<readonly [string, ViewReadOptions, readonly string[], readonly number[]]>([
  ['nanoseconds since 1970', {}, ['1700000000000000001', '1700000000000000101'], [0, 100]],
  ['nanoseconds from the start', {}, ['5', '9'], [5, 9]],
  ['microseconds since 1970', { timeUnit: 'us' }, ['1700000000000001', '1700000000000003'], [0, 2000]],
  ['milliseconds', { timeUnit: 'ms' }, ['2', '2.5'], [2e6, 2.5e6]],
  ['seconds since 1970', { timeUnit: 's' }, ['1700000000.25', '1700000001'], [0, 750_000_000]],
  ['dates', {}, ['"2026-01-01T10:00:00.000000001Z"', '#inst "2026-01-01T11:00:00.000000005+01:00"'], [0, 4]],
  ['a time a little before the first', {}, ['1700000000000000101', '1700000000000000001'], [0, 0]],
])('times: %s', (_, options, times, [invoked, completed]) => {
  const { history, timed } = readTrace(at(...times), options);
  expect([timed, history.invokeNs[0], history.completeNs[0]]).toEqual([true, invoked, completed]);
});

test('a time that is none in its unit is refused', () => {
  expect(refusal(at('1.5'))).toBe(
    'LC_TRACE_SYNTAX in:1: :time must be nanoseconds, an integer from 0 (--time-unit names another unit), not 1.5',
  );
  expect(refusal(at('"noon"'))).toContain('not "noon"');
});

test('an invocation that was journalled late keeps its place where :index orders the file', () => {
  const halves = [
    '{:process 0 :type :invoke :f :write :value 1 :time 9000000000 :index 0}',
    '{:process 1 :type :invoke :f :read :value nil :time 1000000000 :index 1}',
  ];
  expect([...readTrace(halves.join('\n')).history.invokeNs]).toEqual([9e9, 9e9]);
  expect(refusal(halves.join('\n').replaceAll(/:index \d/g, ''))).toContain('LC_HISTORY_TIME in:2');
});

test('a cas of a keyed history may be [key old new]', () => {
  const text = `{:process 0 :type :invoke :f :write :value ["a" 1]} {:process 0 :type :ok :f :write :value ["a" 1]}
    {:process 0 :type :invoke :f :cas :value ["a" 1 2]} {:process 0 :type :ok :f :cas :value ["a" 1 2]}
    {:process 0 :type :invoke :f :cas :value ["a" [2 3]]} {:process 0 :type :ok :f :cas :value ["a" [2 3]]}`;
  expect(rows(readTrace(text).history)).toEqual(['0 write a - 1 - ok', '0 cas a 1 2 - ok', '0 cas a 2 3 - ok']);
});

const json = (process: number | string, type: string, f: string, value: unknown = null): string =>
  JSON.stringify({ process, type, f, value });

test('clients may be named by text or by large numbers; what only reports is a nemesis', () => {
  const text = [
    json('client-1', 'invoke', 'write', 1),
    json('chaos', 'info', 'kill', 'n1'),
    json('client-1', 'ok', 'write', 1),
    json('chaos', 'info', 'kill', 'done'),
    json(140735340871680, 'invoke', 'read'),
    json(7, 'invoke', 'read'),
    json(140735340871680, 'ok', 'read', 1),
    json(7, 'info', 'read'),
  ].join('\n');
  const view = readTrace(text);
  expect(rows(view.history)).toEqual(['0 write - - 1 - ok', '1 read - - - 1 ok', '2 read - - - - info']);
  expect(view.faults).toMatchObject([{ fault: 'kill', detail: { by: 'chaos', value: 'done' } }]);
});

test('a client that goes on after an unknown outcome is another process from then on; one that holds a lock cannot be', () => {
  const text = (f: string): string =>
    [json('a', 'invoke', f, 1), json('a', 'info', f, 1), json('a', 'invoke', f, 2), json('a', 'ok', f, 2)].join('\n');
  expect(rows(readTrace(text('write')).history)).toEqual(['0 write - - 1 - info', '1 write - - 2 - ok']);
  expect(refusal(text('acquire'))).toContain('LC_HISTORY_OVERLAP in:3');
});

test('an integer beyond doubles in JSON stays the one that it is', () => {
  const text = ['9007199254740993', '9007199254740992'].map(
    (value) => `{"process":0,"type":"invoke","f":"write","value":${value}}
    {"process":0,"type":"ok","f":"write","value":${value}}`,
  );
  expect(readTrace(text.join('\n')).history.values.slice(1)).toEqual([{ $integer: '9007199254740993' }, { $integer: '9007199254740992' }]);
});

const wholeLog = `13:04:30.927 [main] INFO  jepsen.cli - Test options:
 {:concurrency 2,
 :nodes ["n1" "n2"]}

INFO [2026-01-01 10:00:00,000] jepsen test runner - jepsen.core Running test:
{:remote
 #jepsen.control.Remote{:conn nil}
 :generator (gen :process 0 :type :invoke :f :write)
 :concurrency 2}
INFO [2026-01-01 10:00:00,500] jepsen test runner - jepsen.core Command line:
lein run test --time-limit 5
INFO [2026-01-01 10:00:01,000] jepsen worker 0 - jepsen.util 0	:invoke	:write	1
WARN [2026-01-01 10:00:01,005] jepsen worker 0 - jepsen.core Process 0 crashed
clojure.lang.ExceptionInfo: no answer
{:port 1}
	at clojure.core$ex_info.invoke(core.clj:4617)
INFO [2026-01-01 10:00:01,010] jepsen worker 0 - jepsen.util 0	:info	:write	1	:timeout
INFO [2026-01-01 10:00:01,030] jepsen worker 1 - jepsen.util 1	:invoke	:read	nil
INFO [2026-01-01 10:00:01,040] jepsen worker 1 - jepsen.util 1	:ok	:read	1
INFO [2026-01-01 10:00:09,000] jepsen test runner - jepsen.core {:stats {:valid? true
         :count 2}
 :last {:process 1 :type :ok :f :read}
 :valid? true}


Everything looks good! ヽ(‘ー\`)ノ
`;

test('a whole jepsen.log: messages over several lines, before, between and after the operations', () => {
  const wanted = ['0 write - - 1 - info', '1 read - - - 1 ok'];
  expect(rows(readTrace(wholeLog).history)).toEqual(wanted);
  const newer = wholeLog.replaceAll(/^(\w+) \[([^\]]+)\] (jepsen [\w ]+) - (\S+) /gm, '$2{GMT}\t$1\t[$3] $4: ');
  expect(rows(readTrace(newer).history)).toEqual(wanted);
  expect(rows(readTrace(`Run 7, Thursday\n\n${wholeLog}`).history)).toEqual(wanted);
});

test('a damaged first line is no title', () => {
  const rest = '\tx\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\tnil\n';
  for (const line of ['n/a\t:invoke\t:write\t1', '0\t\t:write\t1', '\u001b[31m0\t:ok\t:write\t1', 'x:ok\t1'])
    expect(refusal(line + rest)).toContain('LC_TRACE_SYNTAX in:1: neither an operation');
});

test.each(['1\t:ok\t:read', '1\t:ok', '1 :o', 'x 1\t:ok\t:read\t1'])('a damaged operation inside a message is refused: %j', (line) => {
  expect(refusal(`INFO [2026-01-01 10:00:00,000] main - jepsen.core Running test:\n ${'{'}:a 1}\n${line}`)).toContain(
    'LC_TRACE_SYNTAX in:3',
  );
});

test('UTF-16 as Windows saves it, however the bytes are cut', () => {
  const text = '0\t:invoke\t:write\t"é"\n0\t:ok\t:write\t"é"\n';
  const little = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [little, little.subarray(2), Buffer.from(little).swap16(), Buffer.from(little.subarray(2)).swap16()])
    for (const size of [1, 3, 1000]) {
      const reader = new TraceReader();
      for (let from = 0; from < bytes.length; from += size) reader.feed(bytes.subarray(from, from + size));
      expect(rows(reader.end().history)).toEqual(['0 write - - "é" - ok']);
    }
  expect(refusal(little.subarray(0, little.length - 1))).toBe('LC_TRACE_SYNTAX in:2: the bytes are damaged UTF-16');
});
