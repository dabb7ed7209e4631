/** etcd's data-driven cases, where they are at hand; and the comparison itself: it must be able to fail. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Input } from '../../src/base/core/index.ts';
import { messageTypes, type RaftEffects, RaftLog, type RaftMessage, type RaftRecord } from '../../src/protocols/raft/index.ts';
import { firstDifference, runFile } from './raft-cases/cases.ts';
import { Interaction, type ScriptedClass } from './raft-cases/interaction.ts';
import { ScriptedRaft } from './raft-cases/scripted-raft.ts';
import { parseCases } from './raft-golden/format.ts';

type RaftInput = Input<RaftMessage, RaftRecord>;

const folder = new URL('../../../shared/raft-cases/', import.meta.url);

describe('cases of etcd raft', () => {
  if (!existsSync(folder)) {
    test('give what etcd gives', ({ skip }) => skip('the cases of etcd raft are not in ../shared/raft-cases'));
    return;
  }
  for (const kind of ['quorum', 'confchange', 'interaction']) {
    const names = readdirSync(new URL(`${kind}/`, folder)).filter((file) => file.endsWith('.txt'));
    test(`there are cases of ${kind}`, () => expect(names).not.toEqual([]));
    for (const name of names) {
      test(`${kind}/${name} gives what etcd gives`, () => {
        const result = runFile(readFileSync(new URL(`${kind}/${name}`, folder), 'utf8'));
        expect(result.format).toBe(kind);
        expect(result.passed).toBeGreaterThan(0);
        expect(result.differences.map((difference) => `${name}:${difference.line} ${firstDifference(difference, result.format)}`)).toEqual(
          [],
        );
      });
    }
  }
});

describe('the comparison', () => {
  const script =
    'add-nodes 1 voters=(1) index=3\n----\nok\n\ncampaign 1\n----\nINFO anything\n\nraft-state\n----\n1: ROLE (Voter) Term:1 Lead:0\n';

  test('ignores log lines and accepts equal states', () => {
    expect(runFile(script.replace('ROLE', 'StateCandidate'))).toMatchObject({ format: 'interaction', passed: 3, differences: [] });
  });

  test('names the line and both texts of a difference', () => {
    const [difference] = runFile(script.replace('ROLE', 'StateLeader')).differences;
    expect(difference).toMatchObject({ line: 9, command: 'raft-state', actual: '1: StateCandidate (Voter) Term:1 Lead:0' });
  });

  test('does not forgive a missing message, an extra one, or a wrong number', () => {
    const run = (output: string) =>
      runFile(`add-nodes 3 voters=(1,2,3) index=3\n----\n\ncampaign 1\n----\n\nprocess-ready 1\n----\n${output}\n`).differences.length;
    const right = [
      'Ready MustSync=true:',
      'Lead:0 State:StateCandidate',
      'HardState Term:1 Vote:1 Commit:3',
      'Messages:',
      '1->2 MsgVote Term:1 Log:1/3',
      '1->3 MsgVote Term:1 Log:1/3',
    ];
    expect(run(right.join('\n'))).toBe(0);
    expect(run(right.slice(0, -1).join('\n'))).toBe(1);
    expect(run([...right, '1->4 MsgVote Term:1 Log:1/3'].join('\n'))).toBe(1);
    expect(run(right.join('\n').replace('Log:1/3', 'Log:1/4'))).toBe(1);
  });

  test('quorum and configuration cases are compared exactly', () => {
    expect(runFile('vote cfg=(1,2,3) votes=(y,y,_)\n----\nVoteLost\n').differences).toHaveLength(1);
    expect(runFile('simple\nv1\n----\nvoters=(1)\n1: StateProbe match=0 next=2\n').differences).toHaveLength(1);
  });

  test('an unknown command is a difference, not a crash', () => {
    expect(runFile('fly 1\n----\nok\n').differences[0]).toMatchObject({ actual: 'unknown command' });
    expect(runFile('campaign 7\n----\nok\n').differences[0]?.actual).toContain('there is no node 7');
  });
});

describe('the storage under the scripts is the one that hosts use: a bug planted there shows', () => {
  const planted: readonly (readonly [string, ScriptedClass])[] = [
    [
      'a vote is not written',
      class extends ScriptedRaft {
        protected override mustPersistVote(): boolean {
          return false;
        }
      },
    ],
    [
      'entries are acknowledged before they are durable',
      class extends ScriptedRaft {
        protected override mustWaitForStorage(m: RaftMessage): boolean {
          return m.type !== messageTypes.appResp;
        }
      },
    ],
    [
      'what is under way counts as durable',
      class extends ScriptedRaft {
        override step(input: RaftInput, out: RaftEffects): void {
          super.step(input, out);
          if (input.kind === 'persisted') this.log.offset = this.log.last + 1;
        }
      },
    ],
    [
      'a restart loses the last entry',
      class extends ScriptedRaft {
        override step(input: RaftInput, out: RaftEffects): void {
          super.step(input, out);
          if (input.kind === 'start' && this.log.last > this.log.committed) this.log.replaceFrom(this.log.last, [], 0);
        }
      },
    ],
    [
      'a compaction keeps the log',
      class extends ScriptedRaft {
        override log = new (class extends RaftLog {
          override compactTo(): void {}
        })();
      },
    ],
  ];

  /** What the real Raft makes of these commands, as a file of cases. */
  const script = (asynchronous: boolean): string => {
    const interaction = new Interaction();
    const commands = [
      `add-nodes 3 voters=(1,2,3) index=3 async-storage-writes=${asynchronous}`,
      'campaign 1',
      'stabilize',
      'propose 1 a',
      'stabilize',
      'propose 1 b',
      'process-ready 1',
      'propose 1 c',
      'process-ready 1',
      // One of two writes is done.
      ...(asynchronous ? ['process-append-thread 1'] : []),
      'deliver-msgs 1 2',
      'process-ready 2',
      'stabilize',
      'compact 1 5',
      'raft-log 2',
    ];
    return commands
      .map((command) => {
        const [item] = parseCases(`${command}\n----\n\n`);
        return `${command}\n----\n${item === undefined ? '' : interaction.run(item)}\n`;
      })
      .join('\n');
  };

  test('without one nothing shows', () => {
    for (const asynchronous of [false, true])
      expect(runFile(script(asynchronous))).toMatchObject({ passed: asynchronous ? 15 : 14, differences: [] });
  });

  test.each(planted)('%s', (_what, scripted) => {
    const differences = [false, true].flatMap((asynchronous) => runFile(script(asynchronous), scripted).differences);
    expect(differences.length).toBeGreaterThan(0);
  });

  // Those at hand compact nothing.
  test.runIf(existsSync(folder)).each(planted.slice(0, -1))('%s: the scripts of etcd fail, too', (_what, scripted) => {
    const own = new URL('interaction/', folder);
    const failed = readdirSync(own).flatMap((name) => runFile(readFileSync(new URL(name, own), 'utf8'), scripted).differences);
    expect(failed.length).toBeGreaterThan(0);
  });
});
