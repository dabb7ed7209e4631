/** Plans of what is there: the members of etcd or PostgreSQL, or the nodes of Kubernetes. Reads, and changes nothing. */
import { readFileSync } from 'node:fs';
import { LightconeError } from '../../core/index.ts';
import { fileError } from '../shell/output-file.ts';
import { type Found, planOf } from './plan-found.ts';
import { fromEtcd } from './plan-from-etcd.ts';
import { fromPostgres } from './plan-from-postgres.ts';

type Json = { readonly [field: string]: unknown };

/** `kubectl get nodes -o json`. */
function fromKubernetes(file: string): Found {
  let list: Json;
  try {
    list = JSON.parse(readFileSync(file, 'utf8')) as Json;
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new LightconeError('LC_PLAN', `${file}: not JSON: make it with \`kubectl get nodes -o json\``, { file });
    throw fileError(error, file);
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

const sources: { readonly [source: string]: (where: string) => Found | Promise<Found> } = {
  etcd: fromEtcd,
  postgres: fromPostgres,
  kubernetes: fromKubernetes,
};

/** `etcd:http://...`, `postgres://...` or `kubernetes:FILE`. */
export async function planFrom(source: string): Promise<Found> {
  const [, kind = '', where = ''] = /^([a-z]+):(.*)$/s.exec(source) ?? [];
  const read = Object.hasOwn(sources, kind) ? sources[kind] : undefined;
  if (read === undefined || where === '')
    throw new LightconeError(
      'LC_USAGE',
      `--from takes etcd:http://HOST:2379, postgres://... or kubernetes:FILE, not ${JSON.stringify(source.replace(/\/\/.*@/s, '//'))}`,
    );
  return read(kind === 'postgres' ? source : where);
}
