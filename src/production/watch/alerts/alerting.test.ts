import { describe, expect, it } from 'vitest';
import type { Observation, Trouble } from '../polling/observation.ts';
import { healthy, observed, server, splitBrain } from '../testing.ts';
import type { Alert } from './alert.ts';
import { Alerting, type AlertingOptions } from './alerting.ts';
import type { Receiver } from './delivery.ts';
import type { AlertGroup } from './formats.ts';

const START_MS = 1_800_000_000_000;

const trouble = (sinceMs: number, more: Partial<Trouble> = {}): Trouble => ({
  kind: 'split-brain',
  nodes: ['a', 'b'],
  severity: 'page',
  sinceMs,
  certainty: 1,
  sentence: 'a and b lead.',
  evidence: [],
  ...more,
});

/** What a receiver was told, each message as `second: name of the alert, + begun or - over`. */
interface Told extends Receiver {
  readonly messages: string[];
  fails: boolean;
}

const told = (more: Partial<Receiver> = {}): Told => ({
  name: 'test',
  messages: [],
  fails: false,
  async send({ alerts }: AlertGroup, nowMs: number) {
    if (this.fails) throw new Error('nobody there');
    this.messages.push(
      `${(nowMs - START_MS) / 1000}: ${alerts.map(({ name, endsMs }) => `${endsMs === null ? '+' : '-'}${name}`).join(' ')}`,
    );
  },
  ...more,
});

/** An observation a second; `make` says what it shows. */
async function run(
  receiver: Told,
  make: (second: number, atMs: number) => Observation,
  seconds: number,
  more: Partial<AlertingOptions> = {},
) {
  const failures: string[] = [];
  const alerting = new Alerting({ receivers: [receiver], pages: null, failed: (sentence) => failures.push(sentence), ...more });
  for (let second = 0; second < seconds; second++) {
    alerting.take(make(second, START_MS + second * 1000));
    await Promise.resolve();
    await new Promise(setImmediate);
  }
  return { alerting, failures };
}

const during =
  (from: number, to: number, more: Partial<Trouble> = {}) =>
  (second: number, atMs: number) =>
    second >= from && second < to ? splitBrain(atMs, { troubles: [trouble(START_MS + from * 1000, more)] }) : healthy(atMs);

it('a page is told at once and once, and again when it is over for a minute', async () => {
  const receiver = told();
  const { alerting } = await run(receiver, during(3, 10), 100);
  expect(receiver.messages).toEqual(['3: +split-brain', '69: -split-brain']);
  expect(alerting.firing()).toEqual([]);
});

it('a trouble that comes and goes is one alert', async () => {
  const receiver = told();
  await run(receiver, (second, atMs) => during(0, second % 20 < 5 ? 1000 : 0)(second, atMs), 200);
  expect(receiver.messages).toEqual(['0: +split-brain']);
});

it('a rule with a duration waits for it, and begins anew after a break', async () => {
  const receiver = told();
  const rule = { name: 'server-silent', when: { state: 'silence' }, forMs: 60_000, severity: 'ticket' } as const;
  const silent = (atMs: number): Observation => observed(atMs, [server('a', 'primary'), { node: 'b', silence: 'did not answer in time' }]);
  await run(receiver, (second, atMs) => (second === 20 ? healthy(atMs) : silent(atMs)), 90, { rules: [rule] });
  expect(receiver.messages).toEqual(['81: +server-silent']);
});

it('what is not urgent is collected: one message in 30 s, and a page does not wait', async () => {
  const receiver = told();
  const stale = (node: string, from: number, second: number): Trouble[] =>
    second < from ? [] : [trouble(START_MS, { kind: 'stale-information', severity: 'ticket', nodes: [node] })];
  const make = (second: number, atMs: number): Observation =>
    healthy(atMs, { troubles: [...stale('b', 1, second), ...stale('c', 5, second), ...stale('d', 9, second)] });
  await run(receiver, make, 40);
  expect(receiver.messages).toEqual(['1: +stale-information', '31: +stale-information +stale-information']);
  const both = told();
  await run(both, (second, atMs) => (second < 20 ? make(second, atMs) : during(20, 99)(second, atMs)), 25);
  expect(both.messages).toEqual(['1: +stale-information', '20: +stale-information +stale-information +split-brain']);
});

it('a ticket that becomes a page is told again', async () => {
  const receiver = told();
  await run(receiver, (second, atMs) => during(0, 99, { severity: second < 5 ? 'ticket' : 'page' })(second, atMs), 10);
  expect(receiver.messages).toEqual(['0: +split-brain', '5: +split-brain']);
});

it('a silence ends: what still holds is told then, and what is over by then never', async () => {
  const silences = [{ cluster: 'orders', untilMs: START_MS + 30_000 }];
  const [holds, ends] = [told(), told()];
  await run(holds, during(0, 99), 40, { silences });
  expect(holds.messages).toEqual(['30: +split-brain']);
  const { alerting } = await run(told(), during(0, 99), 3, { silences });
  expect(alerting.firing()).toMatchObject([{ name: 'split-brain', isSilenced: true }]);
  await run(ends, during(0, 5), 100, { silences: [{ alert: 'split-brain', cluster: 'orders' }] });
  expect(ends.messages).toEqual([]);
  const other = told();
  await run(other, during(0, 5), 3, { silences: [{ node: 'c' }, { cluster: 'users' }, { alert: 'partition' }] });
  expect(other.messages).toEqual(['0: +split-brain']);
});

it("a silence on a node covers that node's alerts, and never those of the cluster", async () => {
  const found = [
    trouble(START_MS, { kind: 'quorum-lost', nodes: ['a', 'b'] }),
    trouble(START_MS, { kind: 'cannot-write', nodes: ['b'] }),
    trouble(START_MS, { kind: 'partition', nodes: ['b', 'c'] }),
    trouble(START_MS, { kind: 'server-silent', nodes: ['b'] }),
  ];
  const { alerting } = await run(told(), (_second, atMs) => healthy(atMs, { troubles: found }), 1, {
    silences: [{ node: 'a' }, { node: 'b' }],
  });
  expect(Object.fromEntries(alerting.firing().map(({ name, isSilenced }) => [name, isSilenced]))).toEqual({
    'quorum-lost': false,
    'cannot-write': false,
    partition: false,
    'server-silent': true,
  });
});

it('a receiver that is out of reach is tried again, and its trouble is said once', async () => {
  const receiver = told();
  const { failures } = await run(
    receiver,
    (second, atMs) => {
      receiver.fails = second < 20;
      return during(0, 2)(second, atMs);
    },
    100,
  );
  expect(failures).toEqual(['Alerts do not reach test: nobody there. They are sent again until they do.']);
  // After 1, 2, 4, 8 and 16 s.
  expect(receiver.messages).toEqual(['31: +split-brain', '61: -split-brain']);
});

it('who wants repetitions gets them until it is over', async () => {
  const receiver = told({ repeatMs: 20_000 });
  await run(receiver, during(0, 30), 100);
  expect(receiver.messages.filter((message) => message.endsWith('+split-brain'))).toHaveLength(6);
  expect(receiver.messages.at(-1)).toBe('89: -split-brain');
});

it('rules of your own: a limit for a measure, or another one in place of a usual rule', async () => {
  const receiver = told();
  const lag = (value: number) => [{ name: 'staleness_seconds', labels: { node: 'b' }, value }];
  const rule = { name: 'lag', when: { measure: 'staleness_seconds', over: 5 }, forMs: 0, severity: 'ticket' } as const;
  const { alerting } = await run(receiver, (second, atMs) => healthy(atMs, { measures: lag(second) }), 8, { rules: [rule] });
  expect([receiver.messages, alerting.firing()]).toMatchObject([
    ['6: +lag'],
    [{ labels: { node: 'b' }, sentence: 'staleness_seconds (b) is 7, above 5.' }],
  ]);
});

it('a rule with the label `cluster` fires for that cluster only', async () => {
  const receiver = told();
  const rules = ['orders', 'users'].map(
    (cluster) =>
      ({ name: cluster, when: { measure: 'acting_leaders', labels: { cluster }, over: 0 }, forMs: 0, severity: 'page' }) as const,
  );
  await run(receiver, (_second, atMs) => healthy(atMs), 2, { rules });
  expect(receiver.messages).toEqual(['0: +orders']);
});

describe('an incident pages only once', () => {
  const burning = (window: string) => ({ name: 'error_budget_burn', labels: { window }, value: 20 });
  const ticket = (kind: Trouble['kind'], node: string): Trouble => trouble(START_MS, { kind, severity: 'ticket', nodes: [node] });
  const lost = trouble(START_MS, { kind: 'lost-write', nodes: ['a'] });

  /** A split brain of 20 s. Its canary's lost and late writes are still reported after the recovery. */
  const incident = (second: number, atMs: number): Observation =>
    healthy(atMs, {
      troubles: [
        ...(second < 20 ? [trouble(START_MS)] : []),
        ...(second >= 10 && second < 50 ? [ticket('stale-information', 'b'), ticket('second-primary', 'a')] : []),
        ...(second >= 15 ? [lost] : []),
      ],
      measures: [...(second >= 40 ? [burning('1h')] : []), ...(second >= 100 ? [burning('6h')] : [])],
    });

  async function sent(make: Parameters<typeof run>[1], more: Partial<AlertingOptions> = {}): Promise<readonly string[]> {
    const begun: string[] = [];
    const send: Receiver['send'] = async ({ alerts }, nowMs) => {
      for (const { name, severity, endsMs } of alerts) if (endsMs === null) begun.push(`${(nowMs - START_MS) / 1000}: ${name} ${severity}`);
    };
    await run(told({ send, groupMs: 0 }), make, 120, more);
    return begun;
  }

  it('the symptoms of a split brain are held back, and what outlasts it is a ticket', async () => {
    expect(await sent(incident)).toEqual([
      '0: split-brain page',
      '15: lost-write ticket',
      '80: late-writes ticket',
      '100: late-writes ticket',
    ]);
  });

  it('a silenced split brain holds nothing back', async () => {
    const begun = await sent(incident, { silences: [{ alert: 'split-brain' }] });
    expect(begun.slice(0, 3)).toEqual(['10: stale-information ticket', '10: second-primary ticket', '15: lost-write page']);
  });

  it('an outage, a primary that has lost its data, and another cluster still page', async () => {
    const problems = [{ state: 'data-loss', nodes: ['a'], sentence: lost.sentence }] as const;
    const begun = await sent((second, atMs) => {
      if (second === 1) return healthy(atMs, { cluster: 'users', troubles: [lost] });
      const troubles = [trouble(START_MS), ...(second > 1 ? [trouble(START_MS, { kind: 'cannot-write' }), lost] : [])];
      return healthy(atMs, { troubles, finding: { state: 'data-loss', sentence: '', evidence: [], problems } });
    });
    expect(begun.toSorted()).toEqual(['0: split-brain page', '1: lost-write page', '2: cannot-write page', '2: lost-write page']);
  });
});

const silentB = trouble(START_MS, { kind: 'server-silent', severity: 'ticket', nodes: ['b'] });

it('a receiver of whole groups also gets the alerts that still fire', async () => {
  const make = (second: number, atMs: number) => healthy(atMs, { troubles: [trouble(START_MS), ...(second === 1 ? [silentB] : [])] });
  const [whole, changes] = [told({ wantsWholeGroup: true }), told()];
  for (const receiver of [whole, changes]) await run(receiver, make, 70);
  expect(whole.messages).toEqual(['0: +split-brain', '30: +server-silent +split-brain', '61: -server-silent +split-brain']);
  expect(changes.messages).toEqual(['0: +split-brain', '30: +server-silent', '61: -server-silent']);
});

const lockedOut = (node: string) => ({ node, silence: 'refuses this user and password', cause: 'watcher' }) as const;

it('a split brain is not resolved while one of its sides refuses the watcher', async () => {
  const receiver = told();
  const hidden = (atMs: number): Observation => observed(atMs, [server('a', 'primary'), lockedOut('b')]);
  await run(receiver, (second, atMs) => (second >= 5 && second < 100 ? hidden(atMs) : during(0, 5)(second, atMs)), 170);
  expect(receiver.messages).toEqual(['0: +split-brain', '159: -split-brain']);
});

it('an outage is resolved once the primary answers, although a standby refuses the watcher', async () => {
  const receiver = told();
  const troubles = (second: number) => (second < 5 ? [trouble(START_MS, { kind: 'cannot-write' })] : []);
  await run(receiver, (second, atMs) => observed(atMs, [server('a', 'primary'), lockedOut('b')], { troubles: troubles(second) }), 70);
  expect(receiver.messages).toEqual(['0: +cannot-write', '64: -cannot-write']);
});

describe('after a restart', () => {
  /** What a process has saved when it is killed after these seconds. */
  async function savedBy(make: Parameters<typeof run>[1], seconds = 1, receiver = told(), more: Partial<AlertingOptions> = {}) {
    let saved: readonly Alert[] = more.resumed ?? [];
    const save = (open: readonly Alert[]): void => {
      saved = open;
    };
    await run(receiver, make, seconds, { ...more, save });
    return saved;
  }
  const calm = during(0, 0);

  it('an alert that has ended is resolved, and then forgotten', async () => {
    const receiver = told();
    expect(await savedBy(calm, 70, receiver, { resumed: await savedBy(during(0, 9)) })).toEqual([]);
    expect(receiver.messages).toEqual(['63: -split-brain']);
  });

  it('an alert that still fires is sent again with its first start, and not resolved', async () => {
    const receiver = told();
    const saved = await savedBy(during(20, 999), 200, receiver, { resumed: await savedBy(during(0, 9)) });
    expect([receiver.messages, saved]).toMatchObject([['20: +split-brain'], [{ startsMs: START_MS, endsMs: null }]]);
  });

  it('an end that the receiver missed is sent at once', async () => {
    const [first, second] = [told(), told()];
    const failsLater = (at: number, atMs: number): Observation => {
      first.fails = at > 5;
      return during(0, 2)(at, atMs);
    };
    await run(second, calm, 2, { resumed: await savedBy(failsLater, 70, first) });
    expect(second.messages).toEqual(['0: -split-brain']);
  });

  it('a new silence holds back an alert that still fires, but not its end', async () => {
    const receiver = told();
    await run(receiver, during(0, 10), 80, { resumed: await savedBy(during(0, 9)), silences: [{ alert: 'split-brain' }] });
    expect(receiver.messages).toEqual(['69: -split-brain']);
  });

  it('an alert that was never sent is not kept', async () => {
    expect(await savedBy(during(0, 9), 3, told(), { silences: [{ alert: 'split-brain' }] })).toEqual([]);
  });

  it.each<[Partial<Trouble>, number]>([
    [{ kind: 'lost-write' }, 359],
    [{ kind: 'agreement-fails', severity: 'ticket' }, 359],
    [{ kind: 'stale-information', severity: 'ticket', nodes: ['b'] }, 169],
  ])('%j waits until it could have been found again', async (more, second) => {
    const receiver = told();
    const delayed = (_second: number, atMs: number) =>
      observed(atMs, [server('a', 'primary'), server('b', 'standby', 1, { delayMs: 100_000 })]);
    await run(receiver, delayed, 400, { resumed: await savedBy(during(0, 9, more)) });
    expect(receiver.messages).toEqual([`${second}: -${more.kind}`]);
  });

  it('an alert of the error budget stays while writes are late at its rate', async () => {
    const burning = (value: (second: number) => number) => (second: number, atMs: number) =>
      healthy(atMs, { measures: [{ name: 'error_budget_burn', labels: { window: '1h' }, value: value(second) }] });
    const [resumed, goesOn, ends] = [await savedBy(burning(() => 20)), told(), told()];
    await run(
      goesOn,
      burning((second) => (20 * second) / 3600),
      200,
      { resumed },
    );
    await run(
      ends,
      burning(() => 0),
      200,
      { resumed },
    );
    expect([goesOn.messages, ends.messages]).toEqual([[], ['63: -late-writes']]);
  });

  it('a failure to save is reported once, and alerts are still sent', async () => {
    const receiver = told();
    const save = (): never => {
      throw new Error('the disk is full');
    };
    const { failures } = await run(receiver, during(0, 9), 5, { save });
    expect([receiver.messages, failures]).toEqual([
      ['0: +split-brain'],
      ['Alerts that end during a restart will not be resolved: the disk is full.'],
    ]);
  });
});
