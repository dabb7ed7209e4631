/** Settings that a recovery changes with ALTER SYSTEM, and how they get their earlier values back. */
import type { StepContext } from '../step.ts';
import { IS_SUPERUSER, type Server } from './server.ts';
import { literal } from './sql-text.ts';

export type Values = { readonly [name: string]: string };
/** By name, the value that ALTER SYSTEM had set. Null: it had set none. */
type Earlier = { readonly [name: string]: string | null };

/** This session overrides the read-only default, so the files are asked. A user who may not read them gets back the value in force. */
const EARLIER = `SELECT name, (SELECT setting FROM pg_file_settings f WHERE lower(f.name) = wanted.name AND sourcefile LIKE '%postgresql.auto.conf'
  ORDER BY seqno DESC LIMIT 1) FROM unnest($1::text[]) wanted(name)`;
const IN_FORCE = 'SELECT name, nullif(reset_val, boot_val) FROM pg_settings WHERE name = ANY($1)';

const keyOf = (node: string): string => `settings of ${node}`;

export const earlierValues = (context: StepContext, node: string): Earlier => context.recall<Earlier>(keyOf(node)) ?? {};

/** Journals the earlier values, unless that was done before, and returns the statements that set the new ones. */
export async function changing(context: StepContext, server: Server, values: Values): Promise<readonly string[]> {
  const known = earlierValues(context, server.node);
  const names = Object.keys(values).filter((name) => !(name in known));
  if (names.length > 0) {
    const rows = await server.use(async (session) => session.rows((await session.holds(IS_SUPERUSER)) ? EARLIER : IN_FORCE, [names]));
    context.remember(keyOf(server.node), { ...known, ...Object.fromEntries(rows) });
  }
  return Object.entries(values).map(([name, value]) => `ALTER SYSTEM SET ${name} = ${literal(value)}`);
}

/** The statements that restore what was changed at `node`. */
export function restoring(context: StepContext, node: string, except: readonly string[] = []): readonly string[] {
  return Object.entries(earlierValues(context, node))
    .filter(([name]) => !except.includes(name))
    .map(([name, value]) => (value === null ? `ALTER SYSTEM RESET ${name}` : `ALTER SYSTEM SET ${name} = ${literal(value)}`));
}
