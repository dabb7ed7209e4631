/**
 * Serves the snapshot of an etcd loser as a cluster of one member, which listens only on Unix sockets in its scratch folder. The
 * snapshot holds the fence's alarm, under which no lease is revoked, so the keys of expired leases stay.
 */
import { request } from 'node:http';
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { findBinary } from '../../../clusters/adapters/index.ts';
import { LOOPBACK, type LocalProcess, listenOnLoopback, Scratch } from '../local-server.ts';
import type { OpenedCopy, OpenRequest } from '../saved-recovery.ts';
import { readOnlyProxy } from './read-only-proxy.ts';

/** etcd wants the name of a socket in the form HOST:PORT. */
const [CLIENTS, PEERS] = ['clients:1', 'peers:1'];
const MEMBER = `--name copy --data-dir data --initial-cluster copy=unix://${PEERS} --initial-advertise-peer-urls unix://${PEERS}`.split(
  ' ',
);
const LISTENERS = `--listen-peer-urls unix://${PEERS} --listen-client-urls unix://${CLIENTS} --advertise-client-urls unix://${CLIENTS}`;

function programOf(names: readonly string[], searchPath: string | undefined): string {
  const [program] = names.flatMap((binary) => findBinary({ binary, package: binary }, searchPath) ?? []);
  if (program !== undefined) return program;
  throw new LightconeError(
    'LC_ENVIRONMENT',
    `opening this copy needs ${names.join(' or ')}, which is not in PATH: install the loser's version`,
  );
}

const failure = (program: string, { lastLine }: LocalProcess): LightconeError =>
  new LightconeError('LC_ENVIRONMENT', `${program} cannot load the copy, and may be older than the loser's version: ${lastLine}`);

/** etcd serves clients only once it has a leader. */
const answers = (socketPath: string): Promise<boolean> =>
  new Promise((resolve) => {
    const sent = request({ socketPath, path: '/version', agent: false, timeout: 500 }, (answer) =>
      resolve(answer.resume().statusCode === 200),
    );
    sent.on('error', () => resolve(false)).on('timeout', () => sent.destroy());
    sent.end();
  });

export async function openEtcdCopy({ folder, copy, port: wanted, environment, progress }: OpenRequest): Promise<OpenedCopy> {
  const [etcd, restorer] = [programOf(['etcd'], environment.PATH), programOf(['etcdutl', 'etcdctl'], environment.PATH)];
  const scratch = new Scratch();
  const proxy = readOnlyProxy(join(scratch.folder, CLIENTS));
  const close = (): Promise<void> => {
    proxy.close();
    return scratch.remove();
  };
  try {
    const port = await listenOnLoopback(proxy.server, wanted);
    const restore = scratch.start(restorer, ['snapshot', 'restore', folder.files.path(copy.path), ...MEMBER], {
      env: { ETCDCTL_API: '3' },
    });
    if (!(await restore.succeeds(() => progress('making a scratch copy')))) throw failure(restorer, restore);
    const server = scratch.start(etcd, [...MEMBER, ...LISTENERS.split(' ')]);
    const isReady = await server.until(
      () => answers(join(scratch.folder, CLIENTS)),
      () => progress('loading the copy'),
    );
    if (!isReady) throw failure(etcd, server);
    return {
      lines: [
        `etcdctl --endpoints http://${LOOPBACK}:${port} get --prefix ""`,
        "No lease ends here. The loser's users and passwords apply; if it had none, every user of this machine can read it.",
      ],
      ended: server.ended.then(() => `the server of the copy has ended: ${server.lastLine}`),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
