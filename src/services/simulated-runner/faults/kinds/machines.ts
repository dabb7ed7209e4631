/** The faults of an instance's process, machine and disk. The simulator carries them out itself, unless they are aimed. */
import type { NodeId, Random } from '../../../../base/core/index.ts';
import type { FaultAction } from '../../../../verdicts/scenario/index.ts';
import type { EffectContext } from '../effect-context.ts';
import type { EffectDefinition, FaultKindDefinition, FaultTargets } from '../fault-kind.ts';
import { durationOf } from '../incident.ts';
import { killChild, orChild, pauseChild } from './children.ts';
import { always, instances, isAfterOpening } from './conditions.ts';
import { crashes, delays, general } from './themes.ts';

/** From a hiccup to more than the 30 seconds for which queues commonly lock a job. */
export const DURATIONS_MS = [30, 300, 1500, 3000, 8000, 8000, 40_000];
export const DOWNTIMES_MS = [20, 200, 2000];
const DOWNTIME_MS = 1000;

/** A kind that the simulator carries out. `drawAction` gets the instance that it hits. */
export function generalKind(
  drawAction: (node: string, random: Random, targets: FaultTargets) => FaultAction,
  durationsMs: readonly number[] | null,
): FaultKindDefinition {
  return {
    isPossible: always,
    theme: general,
    draw(random, targets) {
      const action = drawAction(random.pick(targets.services), random, targets);
      return { action, forMs: durationsMs === null || action.fault === 'action' ? null : random.pick(durationsMs) };
    },
    effects: {},
  };
}

export function killFor(context: EffectContext, id: NodeId, forMs = DOWNTIME_MS): void {
  const { controls } = context;
  controls.after(forMs * 1000, controls.begin({ fault: 'kill', node: context.nameOf(id) }));
}

export const killEffect: EffectDefinition = {
  words: '{node} is killed',
  nodes: instances,
  aim: { theme: crashes, moments: ['after', 'before'], fits: isAfterOpening },
  durationsMs: DOWNTIMES_MS,
  begin(context, { forMs }, { id }) {
    killFor(context, id, forMs);
    return `${context.nameOf(id)} is killed`;
  },
};

const killNode = generalKind((node) => ({ fault: 'kill', node }), DOWNTIMES_MS);

export const kill: FaultKindDefinition = {
  ...killNode,
  draw: orChild(killNode, 'kill-child', killChild),
  effects: { kill: killEffect, 'kill-child': killChild },
};

const pauseNode = generalKind((node) => ({ fault: 'pause', node }), DURATIONS_MS);
const pauseChildEffect = pauseChild(DURATIONS_MS);

export const pause: FaultKindDefinition = {
  ...pauseNode,
  draw: orChild(pauseNode, 'pause-child', pauseChildEffect),
  effects: {
    pause: {
      words: '{node} stands still',
      nodes: instances,
      aim: { theme: delays, moments: ['after', 'before'], fits: isAfterOpening },
      durationsMs: DURATIONS_MS,
      begin(context, incident, { id }) {
        const node = context.nameOf(id);
        // The process takes its next step, and releases the connection, only after the pause.
        context.last(incident, incident.forMs, context.controls.begin({ fault: 'pause', node }));
        return `${node} stands still${durationOf(incident)}`;
      },
    },
    'pause-child': pauseChildEffect,
  },
};

export const restart = generalKind((node) => ({ fault: 'restart', node }), null);
export const powerLoss = generalKind((node) => ({ fault: 'power-loss', node }), DOWNTIMES_MS);
export const diskLoss = generalKind((node) => ({ fault: 'disk-loss', node }), DOWNTIMES_MS);
export const diskFull = generalKind((node) => ({ fault: 'disk-full', node }), DURATIONS_MS);
export const slowDisk = generalKind((node, random) => ({ fault: 'slow-disk', node, syncMs: random.pick([50, 1000]) }), DURATIONS_MS);
