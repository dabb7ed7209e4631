/** Replication lag: the stream to a replica stalls, or the replica receives it and does not apply it. */
import type { Cluster, Member } from './cluster.ts';
import { runProcedure } from './procedure.ts';

/** Returns the function that ends the lag. The stream is held at its sender, so that a diagram shows when the replica got it. */
export function holdStream(cluster: Cluster, replica: Member): () => void {
  const change = (by: number): void => {
    replica.holds += by;
    for (const sender of cluster.members) {
      const { process } = sender;
      process?.life.schedule(0, () => {
        for (const socket of replica.streams.filter((one) => sender.server?.owns(one))) {
          if (replica.holds > 0 && socket.writableCorked === 0) socket.cork();
          if (replica.holds === 0 && socket.writableCorked > 0) socket.uncork();
        }
      });
      cluster.controls.wake(sender.id);
    }
  };
  change(1);
  return () => change(-1);
}

/** Returns the function that ends the lag. A restart of the replica ends it too. */
export function pauseReplay(cluster: Cluster, replica: Member): () => void {
  const { process } = replica;
  function* change(by: number) {
    if (replica.process !== process) return;
    replica.pauses += by;
    yield* cluster.on(replica, (agent) => agent.pauseReplay?.(replica.pauses > 0 && replica !== cluster.primary));
  }
  runProcedure(cluster.controls, change(1));
  return () => runProcedure(cluster.controls, change(-1));
}
