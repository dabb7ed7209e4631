/**
 * Compares the states of all honest servers at the end of a run. Servers at equal positions must have equal states. The
 * state of the server that applied most must be the result of the agreed order, with each command applied once.
 */
import { ComparisonWriter, hashText, InvariantViolation, type NodeId } from '../../base/core/index.ts';
import type { AnyNode } from '../definition/subject.ts';
import type { Disk } from '../world/disk.ts';
import type { World } from '../world/world.ts';
import type { AgreedOrder } from './agreed-order.ts';

/** Throws InvariantViolation if states differ. If all messages were encoded, the rolling hash includes the bytes of all nodes. */
export function compareStates(world: World, order: AgreedOrder): void {
  const { subject, plan } = world;
  const digests = new Map<number, { readonly node: NodeId; readonly digest: string }>();
  const writer = new ComparisonWriter();
  for (const id of world.servers) {
    const node = world.nodes[id - 1] as AnyNode | null;
    if (node === null) continue;
    const digest = subject.stateDigest?.(node);
    if (digest === undefined || plan.encoded) {
      writer.reset();
      // A protocol that is only simulated may leave it out.
      node.encode?.(writer);
      world.hash.bytes(writer.bytes, writer.length);
    }
    if (digest === undefined) continue;
    world.hash.word(hashText(digest));
    if (world.isExcused(id)) continue;
    const position = order.applied(id);
    const other = digests.get(position);
    if (other === undefined) digests.set(position, { node: id, digest });
    else if (other.digest !== digest)
      throw new InvariantViolation(
        'equal-states',
        `n${other.node} and n${id} applied the same ${position} commands but hold different states`,
      );
  }
  compareWithReference(world, order, digests.get(order.length)?.digest);
  for (const disk of world.disks as Disk[]) world.hash.word(disk.journal.length);
}

function compareWithReference({ subject, plan }: World, order: AgreedOrder, digest: string | undefined): void {
  const commands = order.known();
  const { stateAfter } = subject;
  if (digest === undefined || commands === null || stateAfter === undefined || stateAfter(commands, plan.settings) === digest) return;
  throw new InvariantViolation('state-follows-order', `the state after ${commands.length} commands is not what these commands make`);
}
