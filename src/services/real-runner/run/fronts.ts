/**
 * The addresses at which the code of the test reaches the instances. To its service, every request is addressed to the same host, as
 * behind a load balancer. So the URLs that a service stores and sends do not depend on the instance.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { LOOPBACK } from '../fence/machine.ts';
import { type HttpRequest, type HttpResponse, readRequest, writeResponse } from '../network/http-messages.ts';
import type { Endpoint } from '../program.ts';
import { instancesAt } from './addresses.ts';
import type { Instance } from './instance.ts';
import { CALL_HEADER, type Destination } from './user-code.ts';

/** Resolves with null if the client is to get no response. `callId` is absent if the request does not name its call. */
export type Gate = (request: HttpRequest, instance: Instance, callId: string | undefined) => Promise<HttpResponse | null>;

const OWN_ORIGIN = /^http:\/\/localhost:(\d+)/;

export class Fronts {
  readonly #servers = new Map<Instance, Server>();
  readonly #gate: Gate;
  readonly #onHttp2: () => void;

  constructor(gate: Gate, onHttp2: () => void) {
    this.#gate = gate;
    this.#onHttp2 = onHttp2;
  }

  async open(instances: readonly Instance[]): Promise<void> {
    for (const instance of instances) {
      // A request may wait at the gate for any time.
      const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0, noDelay: true, maxHeaderSize: 1 << 20 });
      server.on('request', (incoming, outgoing) => void this.#serve(instance, incoming, outgoing));
      server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
        if (error.code === 'HPE_PAUSED_H2_UPGRADE') this.#onHttp2();
        socket.destroy();
      });
      this.#servers.set(instance, server);
      await once(server.listen(0, LOOPBACK), 'listening');
    }
  }

  #portOf(instance: Instance): number {
    return ((this.#servers.get(instance) as Server).address() as AddressInfo).port;
  }

  urlOf(instance: Instance): string {
    return `http://localhost:${this.#portOf(instance)}`;
  }

  /** A link in a mail or an answer names the service's own address, at which the developer's server may be listening here. */
  route(destination: Destination): Endpoint | null {
    if ('path' in destination) return null;
    const instances = [...this.#servers.keys()];
    const instance =
      instances.find((each) => this.#portOf(each) === destination.port) ?? instancesAt(instances, destination.host, destination.port)[0];
    return instance === undefined ? null : { host: LOOPBACK, port: this.#portOf(instance) };
  }

  #hostOf({ service }: Instance): string {
    const first = [...this.#servers.keys()].find((each) => each.service === service);
    return `localhost:${first?.endpoint?.port}`;
  }

  async #serve(instance: Instance, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const given = await readRequest(incoming);
    if (given === null) return;
    const host = this.#hostOf(instance);
    const isOwn = (port: string): boolean => [...this.#servers.keys()].some((each) => this.#portOf(each) === Number(port));
    const readdress = (text: string): string =>
      text.replace(OWN_ORIGIN, (origin, port: string) => (isOwn(port) ? `http://${host}` : origin));
    const { [CALL_HEADER]: callId, 'accept-encoding': _, ...headers } = given.headers;
    if (headers.host === undefined || isOwn(headers.host.split(':').at(-1) as string)) headers.host = host;
    for (const name of ['origin', 'referer'] as const) if (headers[name] !== undefined) headers[name] = readdress(headers[name]);
    const response = await this.#gate({ ...given, headers }, instance, callId as string | undefined);
    if (response === null) return void incoming.socket.resetAndDestroy();
    const location = response.headers.location?.replace(`http://${host}`, this.urlOf(instance));
    writeResponse(outgoing, { ...response, headers: { ...response.headers, location } });
  }

  close(): void {
    for (const server of this.#servers.values()) server.close().closeAllConnections();
  }
}
