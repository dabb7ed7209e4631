/** The faults that come from how instances are started and replaced. */
import type { NodeId } from '../../../../base/core/index.ts';
import { type EffectContext, type Hit, hitOn } from '../effect-context.ts';
import { anyOf, type FaultKindDefinition, type Theme } from '../fault-kind.ts';
import { asFault } from '../incident.ts';
import { always, hasPeers, instances, isAfterOpening } from './conditions.ts';
import { DOWNTIMES_MS, killEffect, killFor } from './machines.ts';
import { crashes } from './themes.ts';

const deployments: Theme = { share: 2, aimed: 2 };

/** A process that ignores SIGTERM is killed after 30 seconds. */
const DEPLOYMENTS_MS = [3000, 35_000];

/** Replaces one instance after the other, until the heal. */
function replaceInstances(context: EffectContext, [id, ...rest]: readonly NodeId[]): Hit | null {
  if (id === undefined || context.isHealed) return null;
  const next = (): void => {
    const hit = replaceInstances(context, rest);
    if (hit !== null) context.controls.report(rest[0] as NodeId, hit.text, hit.node);
  };
  return context.supervisor.replace(id, next) ? hitOn(context.nameOf(id), 'gets SIGTERM in a deployment') : replaceInstances(context, rest);
}

export const deploy: FaultKindDefinition = {
  isPossible: always,
  theme: deployments,
  ...anyOf({
    deploy: {
      words: 'a deployment begins with SIGTERM to {node}',
      nodes: instances,
      aim: { theme: deployments, moments: ['before', 'after'], fits: isAfterOpening },
      expectedMs: (_, { random }) => random.pick(DEPLOYMENTS_MS),
      begin: (context, _, { id }) => replaceInstances(context, [id, ...context.run.instanceIds.filter((other) => other !== id)]),
    },
  }),
};

export const crashLoop: FaultKindDefinition = {
  isPossible: hasPeers,
  theme: null,
  ...anyOf({
    'crash-loop': {
      ...killEffect,
      aim: { theme: crashes, moments: ['after'], fits: isAfterOpening, drawTimes: (random) => random.between(2, 3) },
    },
  }),
};

export const startTogether: FaultKindDefinition = {
  // Instances that start together may wait for each other's locks.
  slowsStart: true,
  isPossible: ({ services }) => services.length > 1,
  theme: deployments,
  addToSeed(draft) {
    if (draft.isAlternate)
      draft.add(asFault({ fault: 'action', name: 'start-together', node: draft.targets.services[0] as string, atMs: 0 }));
  },
  ...anyOf({
    'start-together': {
      words: 'all instances start together',
      nodes: instances,
      isPartOfStart: true,
      durationsMs: DOWNTIMES_MS,
      /** At the start of the run, none waits for another. Later, all are killed first, as when their machine is replaced. */
      begin(context, { forMs }) {
        if (context.controls.nowUs === 0) context.run.startsTogether = true;
        else for (const id of context.run.instanceIds) killFor(context, id, forMs);
        return 'all instances start together';
      },
    },
  }),
};

export const firstStart: FaultKindDefinition = {
  isPossible: always,
  theme: null,
  draw: null,
  addToSeed(draft) {
    if (draft.random.below(2) === 0) draft.hitFirstStart();
  },
  effects: {},
};
