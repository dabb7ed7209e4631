/** Carries out the incidents of one run by the table of kinds, and ends the effects that last. */
import type { NodeId } from '../../../base/core/index.ts';
import type { FaultControls } from '../../../simulator/index.ts';
import { serverNodeOf } from '../databases/lockstep/server-node.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import type { Life } from '../runtime/process/life.ts';
import type { Deployment, EffectContext, EffectsParts, Hit, Interceptor, Running, Supervision, Target } from './effect-context.ts';
import type { Incident } from './incident.ts';
import { effectOf } from './kinds.ts';
import type { Route } from './middlebox.ts';

const MOST_FAILED_CONNECTIONS = 2000;

export class Effects implements EffectContext {
  readonly run: Deployment;
  readonly controls: FaultControls;
  readonly supervisor: Supervision;
  readonly running: ReadonlyMap<NodeId, Running>;
  readonly seed: number;
  readonly stoppedDatabases = new Set<NodeId>();
  readonly interceptors = new Set<Interceptor>();
  isHealed = false;
  /** The only incident that still takes effect after the heal. */
  repeated: Incident | null = null;
  /** Each ends an effect that lasts. */
  readonly #lasting = new Map<() => void, Incident>();
  #failedConnections = 0;

  constructor({ run, controls, supervisor, running, seed }: EffectsParts) {
    this.seed = seed;
    this.run = run;
    this.controls = controls;
    this.supervisor = supervisor;
    this.running = running;
  }

  /** Between two steps. Returns what has happened, or null if there was nothing to hit. */
  carryOut(incident: Incident, target: Target): Hit | null {
    const what = this.isHealed && incident !== this.repeated ? null : effectOf(incident).begin(this, incident, target);
    const { id, route } = target;
    if (route !== undefined) this.within(id, () => route.release());
    return typeof what === 'string' ? { node: this.nameOf(id), text: what } : what;
  }

  end(incident: Incident): void {
    for (const [end, owner] of this.#lasting) if (owner === incident) end();
  }

  /** Within a step: an instance is about to learn that its new connection is open. */
  connected(id: NodeId, route: Route): void {
    if ([...this.interceptors].some((intercept) => intercept(id, route))) this.connectionFailed();
  }

  /** A client that retries without a pause, or with ever more requests, would take very long to simulate, so its retries end the effects early. */
  connectionFailed(): void {
    if (++this.#failedConnections % MOST_FAILED_CONNECTIONS === 0) this.controls.after(0, () => this.#endAll());
  }

  #endAll(): void {
    while (this.#lasting.size > 0) for (const end of this.#lasting.keys()) end();
  }

  /** Ends all effects. Idle connections are probed, so that `check` does not meet one whose other end is gone. */
  heal(): void {
    this.isHealed = true;
    this.#endAll();
    for (const [id, { life, middlebox }] of this.running)
      this.within(id, () => {
        for (const connection of hostOf(life).accepted) connection.probe();
        for (const route of middlebox?.routes ?? []) if (!route.isAwaited) route.probe();
      });
  }

  isRealDatabase(id: NodeId): boolean {
    const life = this.running.get(id)?.life;
    return life !== undefined && serverNodeOf(life) !== undefined;
  }

  last(incident: Incident, forMs: number | undefined, end: () => void): void {
    const endTrouble = this.supervisor.beginTrouble();
    const endOnce = (): void => {
      if (!this.#lasting.delete(endOnce)) return;
      end();
      endTrouble();
    };
    this.#lasting.set(endOnce, incident);
    if (forMs !== undefined) this.controls.after(forMs * 1000, endOnce);
  }

  within(id: NodeId, work: (life: Life) => void): void {
    const life = this.running.get(id)?.life;
    life?.schedule(0, () => work(life));
    this.controls.wake(id);
  }

  nameOf(id: NodeId): string {
    return this.run.servers[id - 1] as string;
  }
}
