/** The real servers as engines of a program's databases. */
import type { Engine } from '../engine.ts';
import { RealServer } from './real-server.ts';
import { ServerNode } from './server-node.ts';
import type { ServerKind } from './servers.ts';

const engines = new Map<string, Engine | Error>();

function createEngine(kind: ServerKind): Engine {
  const server = new RealServer(kind);
  return {
    isReal: true,
    label: server.label,
    prepare: async () => server.prepare(),
    start(life, again, restoreFiles = () => server.reset()) {
      const keepFiles = (): void => undefined;
      new ServerNode(server, life).start(again ? keepFiles : restoreFiles);
    },
    snapshot() {
      const files = server.shutDown();
      return () => server.reset(files);
    },
    stop: () => server.stop(),
  };
}

/** One for each thread. An Error says what this machine lacks. */
export function realEngine(kind: ServerKind): Engine | Error {
  const key = `${kind.title} ${process.env[kind.variable] ?? ''}`;
  let engine = engines.get(key);
  try {
    engine ??= createEngine(kind);
  } catch (error) {
    engine = error as Error;
  }
  engines.set(key, engine);
  return engine;
}
