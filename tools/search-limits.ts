/** Generates the table of the waits and limits of the search for races, from the constants that the two runners use. */
import { MEGABYTE } from '../src/base/node/input-file.ts';
import { CHECK_LIMIT_MS, COVERAGE_LIMIT_MS } from '../src/cli/testing.ts';
import { MOST_CHANGES } from '../src/services/database-changes/index.ts';
import { MOST_OPERATIONS } from '../src/services/definition/index.ts';
import { MOST_NODES, TIMEOUT_MS } from '../src/services/definition/testing.ts';
import { MOST_POINTS, MOST_TIMES, SLOWEST_REDELIVERY_MS, SLOWEST_SWEEP_MS } from '../src/services/race-search/testing.ts';
import * as real from '../src/services/real-runner/testing.ts';
import { MOST_BODY_BYTES, MOST_BYTES, MOST_ENTRIES } from '../src/services/recording/index.ts';
import { MOST_VALUES, REPLAY_TIMEOUT_MS } from '../src/services/recording/testing.ts';
import * as simulated from '../src/services/simulated-runner/testing.ts';
import * as databases from '../src/services/stores/testing.ts';

interface Row {
  readonly subject: string;
  readonly simulate: string;
  /** Absent if both runners use the same constant. */
  readonly check?: string;
  readonly setting?: string;
}

const MINUTE_MS = 60_000;

const formatCount = (count: number): string => count.toLocaleString('en-US');
const formatTime = (ms: number): string => (ms > MINUTE_MS && ms % MINUTE_MS === 0 ? `${ms / MINUTE_MS} min` : `${ms / 1000} s`);
const formatSize = ({ rows, megabytes }: { rows: number; megabytes: number }): string => `${formatCount(rows)} rows, ${megabytes} MB`;

function waitRows(): readonly Row[] {
  const timing = simulated.SIMULATED_TIMING;
  const { fenced, open } = real.LONGEST_IDLE_MS;
  return [
    {
      subject: 'the whole search',
      simulate: `${formatTime(COVERAGE_LIMIT_MS)} of real time`,
      check: formatTime(CHECK_LIMIT_MS),
      setting: '[`--time`](#--time)',
    },
    {
      subject: 'the wait for `setup`',
      simulate: `${formatTime(simulated.SETUP_STEP_LIMIT_MS)} times the number of steps`,
      check: `${real.LONGEST_STEP_MINUTES} min for each command`,
    },
    {
      subject: 'the wait for a start',
      simulate: formatTime(simulated.START_LIMIT_MS),
      check: `${formatTime(real.LONGEST_START_MS)}, of which the service may be idle for ${formatTime(fenced)}; ${formatTime(open)} without the fence`,
    },
    { subject: 'the wait for `prepare`', simulate: `${simulated.PREPARE_LIMIT_MINUTES} min`, check: formatTime(real.LONGEST_PREPARE_MS) },
    {
      subject: 'the wait for an answer',
      simulate: formatTime(TIMEOUT_MS),
      check: `${formatTime(TIMEOUT_MS)}, or up to ${real.PATIENCE} times as long while a service computes`,
      setting: '`timeoutMs`',
    },
    { subject: 'that wait while a recording is replayed up to an experiment', simulate: formatTime(REPLAY_TIMEOUT_MS) },
    {
      subject: 'the wait for background work',
      simulate: formatTime(timing.longWaitMs),
      check: `${formatTime(real.LONGEST_POLL_PAUSE_MS)}, and longer for polls of up to ${formatTime(real.SLOWEST_POLL_MS)}. With \`--quick\` or in real time: ${formatTime(real.LONGEST_POLL_PAUSE_MS)} with workers or pollers, or else ${formatTime(real.LONG_WAIT_MS)}`,
      setting: '`settleMs`, for `check`',
    },
    {
      subject: 'the wait for leases and sweepers after a crash',
      simulate: formatTime(timing.recoveryMs),
      check: `${formatTime(SLOWEST_SWEEP_MS)}, for jobs ${formatTime(SLOWEST_REDELIVERY_MS)}, or in real time ${formatTime(real.RECOVERY_MS)}`,
    },
    { subject: 'the wait for idle tests', simulate: 'runs no tests', check: formatTime(real.LONGEST_SILENCE_MS) },
    { subject: 'a stall', simulate: formatTime(timing.stallMs), check: formatTime(real.LONGEST_STALL_MS) },
    { subject: 'the lag of a replica', simulate: formatTime(timing.lagMs), check: formatTime(real.LAG_MS) },
  ];
}

function limitRows(): readonly Row[] {
  const { request, response } = MOST_BODY_BYTES;
  return [
    { subject: 'instances of all services', simulate: formatCount(MOST_NODES) },
    { subject: 'operations', simulate: formatCount(MOST_OPERATIONS), setting: '`recording.skip` leaves some out' },
    { subject: 'dependent statements at which a request is held', simulate: formatCount(MOST_POINTS) },
    {
      subject: 'calls that [synthetic rows](serial-comparison.md#reaching-a-limit) stand for',
      simulate: `${formatCount(MOST_TIMES.rows)}, or ${formatCount(MOST_TIMES.counters)} if only counters move`,
    },
    { subject: 'changed rows and keys in one experiment', simulate: formatCount(MOST_CHANGES) },
    { subject: 'Redis', simulate: `${formatCount(databases.MOST_REDIS_KEYS)} keys, ${databases.MOST_REDIS_MEGABYTES} MB` },
    { subject: 'SQLite', simulate: formatSize(databases.SIMULATED_SQLITE_LIMITS), check: formatSize(databases.SQLITE_FILE_LIMITS) },
    {
      subject: 'a MySQL table whose primary key is missing or unusual, such as a decimal',
      simulate: `${formatCount(databases.MOST_MYSQL_ROWS)} rows`,
    },
    { subject: 'a recording', simulate: `${formatCount(MOST_ENTRIES)} requests, ${MOST_BYTES / MEGABYTE} MB` },
    {
      subject: 'a recorded body',
      simulate: `${formatCount(MOST_VALUES)} values; ${request / MEGABYTE} MB in a request, ${response / MEGABYTE} MB in an answer`,
    },
  ];
}

export function searchLimitTable(): string {
  const rows = [...waitRows(), ...limitRows()].map(
    ({ subject, simulate, check = 'the same', setting = '' }) => `| ${subject} | ${simulate} | ${check} | ${setting} |`,
  );
  return ['| at most | `simulate` | `check` | setting |', '|---|---|---|---|', ...rows].join('\n');
}
