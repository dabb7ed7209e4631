/** Records what some nodes do in a run, step by step, and plays it back in another run without running their code. */
import { type Effects, getOrCreate, type NodeId } from '../../../base/core/index.ts';
import type { AnyNode, RunControls } from '../../../simulator/index.ts';

type Out = Effects<unknown, unknown, unknown>;

interface Playback {
  readonly out: Out;
  readonly controls: RunControls;
  /** How to end each fault that was begun. */
  readonly ends: (() => void)[];
}

type Step = ((playback: Playback) => void)[];

const nodeOf = (step: AnyNode['step']): AnyNode => ({ step, clone: () => nodeOf(step), encode: () => undefined });

export class Tape {
  readonly #steps = new Map<NodeId, Step[]>();
  #step: Step = [];

  record(id: NodeId, node: AnyNode): AnyNode {
    const steps = getOrCreate(this.#steps, id, () => []);
    const recorded =
      (out: Out, name: keyof Out) =>
      (...args: readonly unknown[]): unknown => {
        this.#step.push((playback) => Reflect.apply(playback.out[name], playback.out, args));
        return Reflect.apply(out[name], out, args);
      };
    return nodeOf((input, out) => {
      this.#step = [];
      steps.push(this.#step);
      node.step(input, new Proxy(out, { get: (_, name) => recorded(out, name as keyof Out) }));
    });
  }

  /** The controls for a recorded node. */
  recordControls(controls: RunControls): RunControls {
    let begun = 0;
    return {
      begin: (fault) => {
        const [number, end] = [begun++, controls.begin(fault)];
        this.#step.push((playback) => playback.ends.push(playback.controls.begin(fault)));
        return () => {
          this.#step.push(({ ends }) => ends[number]?.());
          end();
        };
      },
      stop: () => {
        this.#step.push((playback) => playback.controls.stop());
        controls.stop();
      },
    };
  }

  /** `control` takes the controls of the new run, and `node` makes the stand-in of a recorded node. */
  play(): { control(controls: RunControls): void; node(id: NodeId): AnyNode } {
    const left = new Map([...this.#steps].map(([id, steps]) => [id, steps.values()]));
    const ends: (() => void)[] = [];
    let controls: RunControls;
    return {
      control(given) {
        controls = given;
      },
      node: (id) =>
        nodeOf((_, out) => {
          for (const action of left.get(id)?.next().value ?? []) action({ out, controls, ends });
        }),
    };
  }
}
