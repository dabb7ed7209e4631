/** Lists a place in the report for each step or request at which a fault was tried. */
import { getOrCreate } from '../../../base/core/index.ts';
import { type Experiment, hasMissedAim } from '../../experiments/index.ts';
import { FAULTS, faultOf } from '../../faults/index.ts';
import { hasEffect, type ServiceStep } from '../../steps/index.ts';
import { routeOf } from '../confirmation/requests.ts';
import type { Trial } from '../effects/effects.ts';
import { type ComparisonFinding, labelOfExperiment, nameOf, type ReviewItem, withAliases } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import { OBSTACLES, type Place } from '../report/places.ts';
import type { Survey } from '../survey/survey.ts';

interface Entry extends Pick<Place, 'kind' | 'operations'> {
  readonly label: string;
  /** Undefined if the fault hits a whole request. The step is then the request's first write, if it has any. */
  readonly signature: string | undefined;
  step: ServiceStep | undefined;
  /** An experiment at this place was not judged, because the clients' login had expired. */
  hasLostLogin?: boolean;
  readonly objections: Objection[];
}

const placeKindOf = (experiment: Experiment): Place['kind'] | undefined => FAULTS.find((fault) => fault.isIn(experiment))?.placeKind;

export class FaultPlaces {
  readonly #entries = new Map<string, Entry>();

  note({ experiment, outcome }: Trial, verdict: readonly Objection[], hasLostLogin: boolean): void {
    const { schedule, calls } = experiment;
    const kind = placeKindOf(experiment);
    const signature = 'aim' in schedule ? schedule.aim?.signature : schedule.kind === 'overlap' ? schedule.hold.aim.signature : undefined;
    const hitsRequests = schedule.kind === 'replay' || faultOf(experiment)?.effect === 'repeats';
    if (kind === undefined || (signature === undefined && !hitsRequests)) return;
    const disturbed = schedule.kind === 'replay' ? calls.filter(({ id }) => schedule.at.includes(id)) : calls.slice(0, 1);
    for (const call of disturbed.length > 0 ? disturbed : [undefined]) {
      const [label, operations] = [labelOfExperiment(experiment) || 'the start', call === undefined ? [] : [call.operation]];
      const create = (): Entry => ({ kind, operations, label, signature, step: undefined, objections: [] });
      const entry = getOrCreate(this.#entries, `${kind} ${operations} ${signature}`, create);
      const write = hitsRequests ? outcome.steps.find((step) => step.call === `${call?.id}` && hasEffect(step)) : undefined;
      if (!hasMissedAim(experiment, outcome)) entry.step ??= outcome.hit?.step ?? write;
      entry.hasLostLogin ||= hasLostLogin;
      entry.objections.push(...verdict);
    }
  }

  describe(
    survey: Survey,
    findings: readonly ComparisonFinding[],
    review: readonly ReviewItem[],
    isInDoubt: (name: string) => boolean,
  ): Place[] {
    return Array.from(this.#entries.values(), ({ kind, operations, label, signature, step, objections, hasLostLogin }): Place => {
      const names = objections.map(nameOf);
      const unexcused = objections.flatMap((each) => (each.excuse === undefined ? nameOf(each) : []));
      const hasEvidenceHere = ({ evidence }: ComparisonFinding): boolean =>
        objections.length > 0 && placeKindOf(evidence.experiment) === kind && evidence.outcome?.hit?.step.signature === signature;
      const finding = findings.find((each) => withAliases(each).some((name) => unexcused.includes(name))) ?? findings.find(hasEvidenceHere);
      const item = review.find((each) => withAliases(each).some((name) => names.includes(name)));
      const isUnconfirmed = finding === undefined ? unexcused.some(isInDoubt) : finding.isUnconfirmed === true;
      const isMissed = step === undefined && signature !== undefined;
      const obstacle = isMissed
        ? OBSTACLES['missed-step']
        : isUnconfirmed
          ? { ...OBSTACLES.unconfirmed, action: `try it alone with \`--only ${finding?.name ?? unexcused[0]}\`` }
          : OBSTACLES['short-login'];
      const traced = finding?.evidence.outcome?.steps.find((each) => each.signature === signature && each.line);
      return {
        kind,
        operations: operations.length > 0 ? operations : [label],
        request: operations[0] === undefined ? null : routeOf(survey, operations[0]),
        statement: step?.statement ?? signature ?? '',
        source: traced?.line ?? step?.line ?? null,
        following: [],
        rivals: [],
        ...(isMissed || isUnconfirmed || (hasLostLogin && finding === undefined)
          ? { state: 'not-reached', obstacle }
          : finding === undefined
            ? { state: 'tried', ...(item && { review: item.name }) }
            : { state: 'race', finding: finding.name }),
      };
    });
  }
}
