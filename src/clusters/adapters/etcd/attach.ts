/** Attaches to a running etcd cluster. The run's keys have a prefix of their own and are deleted after the run. */
import { LightconeError } from '../../../base/core/index.ts';
import { AttachedNodes } from '../attached-nodes.ts';
import { failureCode } from '../completion.ts';
import { hostPort } from '../link-book.ts';
import { always } from '../patience.ts';
import type { AttachContext, AttachedSystem } from '../system.ts';
import { beliefsOf, MemberNames } from './beliefs.ts';
import { etcdClient } from './client.ts';
import { type Access, Gateway, type Login } from './gateway.ts';

const OBSERVE_MS = 2000;

/** Throws LC_ENVIRONMENT if a node does not answer or refuses the user. */
export async function attachEtcd(context: AttachContext): Promise<AttachedSystem> {
  const nodes = new AttachedNodes('etcd', context);
  const names = new MemberNames();
  const access: Access = { prefix: `lightcone/${context.prefix}/`, login: await loginOf(nodes) };
  const observers = new Map(nodes.names.map((node) => [node, new Gateway(nodes.endpoint(node), always(OBSERVE_MS), access)]));
  const observer = (node: string): Gateway => observers.get(node) as Gateway;
  const beliefs = (node: string) => beliefsOf(node, observer(node), names);
  return {
    version: await versionOf(nodes, access),
    client: async (options) => etcdClient(await nodes.way(options), options, context.settings, access),
    beliefs,
    async ready(timeoutMs) {
      await nodes.allServe(timeoutMs, async (node) => {
        await observer(node).range('ready');
        return true;
      });
      for (const node of nodes.names) await beliefs(node);
    },
    async detach() {
      try {
        await anyOf(nodes.names.map((node) => () => observer(node).deleteAll()));
      } finally {
        for (const gateway of observers.values()) gateway.close();
      }
    },
  };
}

/** Tries each way until one works. If none does, throws the last error. */
async function anyOf(ways: readonly (() => Promise<void>)[]): Promise<void> {
  let last: unknown;
  for (const way of ways) {
    try {
      return await way();
    } catch (error) {
      last = error;
    }
  }
  throw last;
}

/** Uses the first user in the endpoints. Throws LC_ENVIRONMENT if the cluster does not know this user. */
async function loginOf(nodes: AttachedNodes): Promise<Login | undefined> {
  for (const node of nodes.names) {
    const endpoint = nodes.endpoint(node);
    const { user, password = '' } = endpoint;
    if (user === undefined) continue;
    const gateway = new Gateway(endpoint, always(OBSERVE_MS));
    try {
      return { user, password, token: await gateway.authenticate(user, password) };
    } catch (error) {
      throw new LightconeError(
        'LC_ENVIRONMENT',
        `etcd: ${node} at ${hostPort(endpoint)} does not know the user that was given (${failureCode(error)})`,
        {
          node,
        },
      );
    } finally {
      gateway.close();
    }
  }
  return undefined;
}

async function versionOf(nodes: AttachedNodes, access: Access): Promise<string> {
  let reason = 'no node answers';
  for (const node of nodes.names) {
    const gateway = new Gateway(nodes.endpoint(node), always(OBSERVE_MS), access);
    try {
      const { version } = await gateway.status();
      if (typeof version === 'string') return version;
      reason = `${node} is no etcd`;
    } catch (error) {
      reason = nodes.describeFailure(node, error);
    } finally {
      gateway.close();
    }
  }
  throw new LightconeError('LC_ENVIRONMENT', `etcd: it cannot be attached to: ${reason}`, {});
}
