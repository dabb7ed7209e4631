/**
 * The nodes of a cluster that the user operates: their addresses by name, the clients' links to them, and a wait until
 * all of them answer.
 */
import { LightconeError } from '../../base/core/index.ts';
import { failureCode } from './completion.ts';
import { hostPort, LinkBook } from './link-book.ts';
import { waitUntil } from './readiness.ts';
import type { AttachContext, ClientOptions, Endpoint } from './system.ts';
import type { Destination } from './tls.ts';

export class AttachedNodes {
  readonly #system: string;
  readonly #context: AttachContext;
  readonly #endpoints: ReadonlyMap<string, Endpoint>;
  readonly #book: LinkBook;

  constructor(system: string, context: AttachContext) {
    this.#system = system;
    this.#context = context;
    this.#endpoints = new Map(context.nodes.map((node, i) => [node, context.endpoints[i] as Endpoint]));
    this.#book = new LinkBook(context.links);
  }

  get names(): readonly string[] {
    return [...this.#endpoints.keys()];
  }

  endpoint(node: string): Endpoint {
    const endpoint = this.#endpoints.get(node);
    if (endpoint === undefined)
      throw new LightconeError('LC_SCENARIO_NODE', `${this.#system} was attached to without a node ${JSON.stringify(node)}`, { node });
    return endpoint;
  }

  /** The client's own link to its node, or to the address that the node refers to (`target`). */
  async way({ name, node }: Pick<ClientOptions, 'name' | 'node'>, target: Destination = this.endpoint(node)): Promise<Destination> {
    const { host, port, tls } = target;
    const link = await this.#book.address(name, node, { host, port }, `client of ${hostPort(target)}`);
    // The link has an address of its own, but the certificate is that of the server behind it.
    return tls === undefined ? link : { ...link, tls: { ...tls, serverName: tls.serverName ?? host } };
  }

  /** Names the node, its address and the code of a failed exchange. Unexpected errors are rethrown. */
  describeFailure(node: string, error: unknown): string {
    const code = failureCode(error);
    return `${node} at ${hostPort(this.endpoint(node))} says ${code}`;
  }

  attachError(node: string, error: unknown): LightconeError {
    return new LightconeError('LC_ENVIRONMENT', `${this.#system}: it cannot be attached to: ${this.describeFailure(node, error)}`, {
      node,
    });
  }

  /** Rejects with LC_ENVIRONMENT and the address of a node that does not answer. */
  async allServe(timeoutMs: number, serves: (node: string) => Promise<boolean>): Promise<void> {
    await Promise.all(
      this.names.map(async (node) => {
        if (await waitUntil(() => serves(node), timeoutMs, this.#context.signal)) return;
        const at = hostPort(this.endpoint(node));
        throw new LightconeError('LC_ENVIRONMENT', `${this.#system}: ${node} at ${at} does not serve`, { node, address: at });
      }),
    );
  }
}
