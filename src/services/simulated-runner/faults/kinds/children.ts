/** The faults that hit one child process of an instance, such as a worker of `cluster`, while the rest of its node runs on. */
import { LightconeError, type NodeId, Random } from '../../../../base/core/index.ts';
import { type Life, stopRun } from '../../runtime/process/life.ts';
import { processTableOf } from '../../runtime/process/process-table.ts';
import type { EffectContext, Target } from '../effect-context.ts';
import type { DrawnFault, EffectDefinition, FaultKindDefinition, FaultTargets } from '../fault-kind.ts';
import { durationOf, type Incident } from '../incident.ts';
import type { Place } from '../survey.ts';
import { isAfterOpening } from './conditions.ts';
import { crashes, delays } from './themes.ts';

const parents = (targets: FaultTargets): readonly string[] => targets.parents ?? [];
const isOfChild = (place: Place): boolean => place.isOfChild === true && isAfterOpening(place);

function childrenOf({ running, controls }: EffectContext, id: NodeId): readonly Life[] {
  const main = running.get(id)?.life;
  if (main === undefined || main.ended !== null || !controls.isUp(id)) return [];
  return processTableOf(main).children.filter(({ isThread }) => !isThread);
}

/** Another fault may have ended the child or its node. A name that a running node has never given stops the run. */
function childNamed(context: EffectContext, id: NodeId, wanted: string): Life | undefined {
  const [node, children, main] = [context.nameOf(id), childrenOf(context, id), context.running.get(id)?.life];
  const isRunning = main?.ended === null && context.controls.isUp(id) && !context.supervisor.isStarting(id);
  if (isRunning && !processTableOf(main).hasStarted(wanted)) {
    const names = children.map(({ name }) => name.slice(node.length + 1)).join(', ') || 'none';
    stopRun(new LightconeError('LC_USAGE', `${node} has started no child process ${JSON.stringify(wanted)}; its children are: ${names}`));
  }
  return children.find(({ name }) => name === `${node}/${wanted}`);
}

/** The sender of the request at which the incident is aimed, the child that it names, or else any. */
function chooseChild(context: EffectContext, { options, atMs }: Incident, { id, route }: Target): Life | undefined {
  const children = childrenOf(context, id);
  if (route !== undefined) return children.find((child) => child === route.opener?.process);
  if (options?.process !== undefined) return childNamed(context, id, options.process);
  return children.length === 0 ? undefined : new Random(context.seed, 'child', atMs).pick(children);
}

const inScenario: NonNullable<EffectDefinition['resolveInScenario']> = (action, { services }, refuse) =>
  services.includes(action.node)
    ? [action]
    : refuse(`${action.name} cannot be done to ${JSON.stringify(action.node)}, only to: ${services.join(', ')}`);

export const killChild: EffectDefinition = {
  words: 'a child process of {node} is killed',
  nodes: parents,
  aim: { theme: crashes, moments: ['after', 'before'], fits: isOfChild },
  resolveInScenario: inScenario,
  begin(context, incident, target) {
    const child = chooseChild(context, incident, target);
    if (child === undefined) return null;
    child.kill('SIGKILL');
    context.within(target.id, () => {
      // The request that is held was never sent, or its answer is never read.
      target.route?.dropHeld();
      target.route?.reset();
    });
    return `${child.name} is killed`;
  },
};

export const pauseChild = (durationsMs: readonly number[]): EffectDefinition => ({
  words: 'a child process of {node} stands still',
  nodes: parents,
  aim: { theme: delays, moments: ['after', 'before'], fits: isOfChild },
  durationsMs,
  resolveInScenario: inScenario,
  begin(context, incident, target) {
    const child = chooseChild(context, incident, target);
    if (child === undefined) return null;
    child.stops++;
    target.route?.hold();
    context.last(incident, incident.forMs, () => {
      child.stops--;
      context.within(target.id, (main) => main === child.root && target.route?.release());
    });
    return `${child.name} stands still${durationOf(incident)}`;
  },
});

/** At a drawn time, the kind hits a child alone in half of the cases. A program without children draws as if they did not exist. */
export function orChild({ draw }: FaultKindDefinition, name: string, { durationsMs }: EffectDefinition): FaultKindDefinition['draw'] {
  return (random, targets): DrawnFault => {
    if (parents(targets).length === 0 || random.below(2) === 0) return (draw as NonNullable<typeof draw>)(random, targets);
    const forMs = durationsMs === undefined ? null : random.pick(durationsMs);
    return { action: { fault: 'action', name, node: random.pick(parents(targets)) }, forMs };
  };
}
