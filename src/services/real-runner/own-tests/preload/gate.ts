/** Keeps each request of a test from the application until Lightcone lets it proceed. During a pause, it serves Lightcone's own requests. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { RequestMessage, ResponseMessage } from '../messages.ts';
import type { Channel } from './channel.ts';
import type { Realm, TestRunner } from './test-runner.ts';

export interface GatedRequest extends Pick<RequestMessage, 'method' | 'path' | 'headers' | 'isOverHttp'> {
  /** The same object for all requests to one application. */
  readonly server: object;
  readonly body: Buffer;
  /** Gives another request to the same application. */
  serve(incoming: IncomingMessage, outgoing: ServerResponse): unknown;
}

/** Only its first call counts. */
export type ReportResponse = (response: Pick<ResponseMessage, 'status' | 'headers' | 'route'>, body: Buffer) => void;

export interface Gate {
  /** The request on whose behalf the running code works. What that code sends in the process is no request of a test. */
  current(): { route?: string | undefined } | undefined;
  pass<T>(request: GatedRequest, dispatch: (report: ReportResponse) => T): Promise<T>;
}

/** The result of each undoes it. */
interface Clocks {
  stopClock(): () => void;
  startTime(realm: Realm): Promise<() => void>;
}

export function createGate(load: NodeJS.Require, channel: Channel, runner: TestRunner, { stopClock, startTime }: Clocks): Gate {
  const { AsyncLocalStorage } = load('async_hooks') as typeof import('node:async_hooks');
  const { Server } = load('http') as typeof import('node:http');
  const { emit } = Server.prototype;
  const serving = new AsyncLocalStorage<{ isOpen: boolean; route?: string | undefined }>();
  const servers = new WeakMap<object, number>();
  let nextId = 0;

  const pause = async (id: number, request: GatedRequest): Promise<void> => {
    const startClock = stopClock();
    const putFakesBack = await startTime(runner.realmOfTest());
    const front = new Server({ maxHeaderSize: 1 << 20 }, (incoming, outgoing) => {
      const context = { isOpen: true };
      outgoing.once('close', () => Object.assign(context, { isOpen: false }));
      serving.run(context, async () => request.serve(incoming, outgoing)).catch(() => outgoing.destroy());
    });
    // The requests of this server do not come to the gate.
    front.emit = emit;
    await new Promise<void>((resolve) => front.listen(0, '127.0.0.1', resolve));
    await channel.ask({ kind: 'paused', id, port: (front.address() as AddressInfo).port, env: runner.environment() });
    front.close();
    front.closeAllConnections();
    putFakesBack();
    startClock();
  };

  return {
    current: () => (serving.getStore()?.isOpen === true ? serving.getStore() : undefined),
    async pass(request, dispatch) {
      const { method, path, headers, isOverHttp } = request;
      const id = nextId++;
      const server = servers.get(request.server) ?? id;
      servers.set(request.server, server);
      const [test, base64] = [runner.currentTest(), request.body.toString('base64')];
      const instruction = await channel.ask({ kind: 'request', id, test, server, isOverHttp, method, path, headers, base64 });
      if (instruction === 'pause') await pause(id, request);
      const context = { isOpen: true, route: undefined };
      const report: ReportResponse = (response, body) => {
        if (!context.isOpen) return;
        context.isOpen = false;
        channel.tell({ ...response, kind: 'response', id, route: context.route ?? response.route, base64: body.toString('base64') });
      };
      return serving.run(context, dispatch, report);
    },
  };
}
