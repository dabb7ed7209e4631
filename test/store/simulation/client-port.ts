/** Takes the place of the server's listener: simulated clients call the routes of the services directly, without HTTP. */
import { ErrorStatus, type Method } from '../../../src/libraries/store/messages/index.ts';
import type { Api, Listener } from '../../../src/libraries/store/server/testing.ts';
import { type SimulatedProcess, world } from './world.ts';

const CALL_TIMEOUT_MS = 1500;
const apis = new WeakMap<SimulatedProcess, Api>();

export async function listenForClients(api: Api): Promise<Listener> {
  const process = world().current as SimulatedProcess;
  apis.set(process, api);
  const stopAccepting = (): void => void (apis.get(process) === api && apis.delete(process));
  return { stopAccepting, close: async () => stopAccepting() };
}

export interface Reply<Response> {
  readonly response: Response;
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

/** Null: an error, or no answer in time. A stream gets one request. */
export function call<Request extends object, Response extends object>(
  process: SimulatedProcess | null,
  method: Method<Request, Response>,
  request: Request,
): Promise<Reply<Response> | null> {
  const delayMs = (): number => world().random.between(1, 5);
  return new Promise((resolve) => {
    const timeout = world().after(process?.isAlive && apis.has(process) ? CALL_TIMEOUT_MS : 1, () => resolve(null));
    const serve = (): void => {
      const api = apis.get(process as SimulatedProcess);
      const done = (answer?: object): void => {
        const { cluster_id: clusterId = 0n, member_id: memberId = 0n } = api?.header(undefined) ?? {};
        const reply = answer === undefined || answer instanceof ErrorStatus ? null : { response: answer as Response, clusterId, memberId };
        const deliver = (): void => {
          timeout.run = null;
          resolve(reply);
        };
        world().after(delayMs(), deliver, null);
      };
      const route = api?.routes.find((each) => each.method === (method as object));
      if (route === undefined) done();
      else if (route.unary) route.unary(request, done, { needsLeader: false, cancellation: () => new AbortController().signal });
      else route.open?.({ congested: false, needsLeader: false, send: done, end: done }).receive(request);
    };
    if (process !== null) world().after(delayMs(), serve, process);
  });
}
