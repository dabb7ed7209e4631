/** Plans of what is there: the members of etcd or PostgreSQL, or the nodes of Kubernetes. Reads, and changes nothing. */
import { LightconeError } from '../../../base/core/index.ts';
import { type Found, planOf } from './plan-found.ts';
import { fromEtcd } from './plan-from-etcd.ts';
import { fromPostgres } from './plan-from-postgres.ts';

type Json = { readonly [field: string]: unknown };
/** Returns the text of a file, or throws an error for the user. */
type ReadFile = (path: string) => string;

/** `kubectl get nodes -o json`. */
function fromKubernetes(file: string, readFile: ReadFile): Found {
  let list: Json;
  try {
    list = JSON.parse(readFile(file)) as Json;
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new LightconeError('LC_PLAN', `${file}: not JSON: make it with \`kubectl get nodes -o json\``, { file });
    throw error;
  }
  const items = Array.isArray(list.items)
    ? (list.items as readonly { readonly metadata?: { readonly name?: string; readonly labels?: { readonly [label: string]: string } } }[])
    : [];
  const nodes = items.flatMap(({ metadata: { name, labels = {} } = {} }) => {
    const region = labels['topology.kubernetes.io/region'];
    const zone = labels['topology.kubernetes.io/zone'];
    return name === undefined || region === undefined ? [] : [{ name, region, ...(zone === undefined ? {} : { zone }) }];
  });
  if (nodes.length === 0)
    throw new LightconeError(
      'LC_PLAN',
      `${file}: no node has the label topology.kubernetes.io/region: is it the output of \`kubectl get nodes -o json\`?`,
      { file },
    );
  return {
    plan: planOf('kubernetes', nodes),
    seen: nodes.length > 7 ? [`Keep the nodes that are to hold replicas: ${nodes.length} are many.`] : [],
  };
}

const sources: { readonly [source: string]: (where: string, readFile: ReadFile) => Found | Promise<Found> } = {
  etcd: fromEtcd,
  postgres: fromPostgres,
  kubernetes: fromKubernetes,
};

/** `etcd:http://...`, `postgres://...` or `kubernetes:FILE`. */
export async function planFrom(source: string, readFile: ReadFile): Promise<Found> {
  const [, kind = '', where = ''] = /^([a-z]+):(.*)$/s.exec(source) ?? [];
  const read = Object.hasOwn(sources, kind) ? sources[kind] : undefined;
  if (read === undefined || where === '')
    throw new LightconeError(
      'LC_USAGE',
      `--from takes etcd:http://HOST:2379, postgres://... or kubernetes:FILE, not ${JSON.stringify(source.replace(/\/\/.*@/s, '//'))}`,
    );
  return read(kind === 'postgres' ? source : where, readFile);
}
