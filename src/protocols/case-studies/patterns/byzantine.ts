/** A leader that tells one follower another value than the rest: in Raft, which trusts it, and in PBFT, which does not. */
import { pbft } from '../../pbft/verify/index.ts';
import { answerOf, isClean, type ScriptedRun } from '../scripted-run.ts';
import { type Study, type StudyRun, timeInWords } from '../study.ts';
import { byzantineFailure, honestValues, outcomeOf, TRUE_VALUE, VICTIM, withOneLie } from './byzantine-failure.ts';

const hasLied = ({ recording }: ScriptedRun): boolean => recording.messages.some(({ change }) => change?.action === 'rewrite');

function fix(run: ScriptedRun): StudyRun {
  const write = answerOf(run, 0);
  return {
    role: 'fix',
    design: 'PBFT, whose replicas compare',
    outcome: outcomeOf(run),
    shown: hasLied(run) && isClean(run) && write.outcome === 'ok' && honestValues(run).join() === `x = ${TRUE_VALUE}`,
    story: [
      `The primary again sends n${VICTIM} another proposal. But replicas tell each other what they got, and act only on 3 matching votes of 4. The write takes ${timeInWords(write.endUs - write.startUs)}, and every honest replica ends with **${honestValues(run).join(' or ')}**.`,
      'The price is 3f + 1 servers for f liars, and messages from all to all. Against accidents, checksums from end to end are usually enough.',
    ],
    picture: { kind: 'cluster', ...run, fromMs: 1600, pauseMs: 2000, endMs: 3200, selected: VICTIM },
  };
}

export function byzantine(): Study {
  const study = byzantineFailure();
  const comparing = withOneLie(pbft, /^pre-?prepare/i, {
    viewTimeoutMs: 700,
    statusesPerTimeout: 2,
    attemptMs: 900,
    giveUpMs: 3000,
  });
  return { ...study, runs: [...study.runs, fix(comparing)] };
}
