/** The real servers as engines of a program's databases. */
import { join } from 'node:path';
import { observe } from '../../runtime/cache/inputs.ts';
import type { Engine } from '../engine.ts';
import { RealServer } from './real-server.ts';
import { ServerNode } from './server-node.ts';
import type { ServerKind } from './servers.ts';

export interface RealEngine extends Engine {
  readonly server: RealServer;
}

const engines = new Map<string, RealEngine | Error>();

function createEngine(kind: ServerKind): RealEngine {
  const server = new RealServer(kind);
  return {
    server,
    isReal: true,
    label: server.label,
    prepare: async () => server.prepare(),
    start(life, again, restoreFiles = () => server.reset(), settings = []) {
      const keepFiles = (): void => undefined;
      new ServerNode(server, life).start(again ? keepFiles : restoreFiles, kind.args, settings, !again);
    },
    snapshot() {
      const files = server.shutDown();
      return Object.assign(() => server.reset(files), { files });
    },
    stop: () => server.stop(),
  };
}

/** One for each thread, and for each `index` in a cluster. An Error says what this machine lacks. */
export function realEngine(kind: ServerKind, index = 0): RealEngine | Error {
  const key = `${kind.port} ${index} ${process.env[kind.variable] ?? ''}`;
  let engine = engines.get(key);
  try {
    engine ??= createEngine(kind);
  } catch (error) {
    engine = error as Error;
  }
  engines.set(key, engine);
  return engine;
}

/** Changes when a server of this thread or one of its extensions is installed anew: by Debian, by conda, or from its source. */
export function statesOfServers(): readonly unknown[] {
  const installed = [...engines.values()].flatMap((engine) => (engine instanceof Error ? [] : engine.server.installed));
  return installed.map(({ binary, label }) => [
    label,
    ...[binary, '/var/lib/dpkg/status'].map((path) => observe(path, 'content', false)),
    ...['conda-meta', 'share/extension'].map((name) => observe(join(binary, '..', '..', name), 'entries')),
  ]);
}
