/**
 * Recognises the statements with which a driver or an ORM sets up its session and loads the schema. They come with each new connection
 * or process, so they would make two runs of one operation differ. They touch no data of the service, so they are no steps.
 */
import type { StepContent } from '../../experiments/index.ts';

const CATALOG = /^\w+ (pg_catalog\.|information_schema\.|performance_schema\.|pg_[a-z_]+$)/;
const OF_SESSION = /^(;?$|set |show |use |reset |discard |deallocate |describe |ping\b|list(Indexes|Collections)\b|script load\b)/i;
const WITHOUT_TABLE = /^select (#|@@|(pg_catalog\.)?(version|database|current_\w+|connection_id|user|set_config)\b)(?!.*\bfrom\b)/i;

export function isHousekeeping({ kind, statement, peer, reads }: StepContent): boolean {
  if (kind === 'login') return true;
  if (kind === 'call' || kind === 'lock') return false;
  if (peer === 'redis') return /^(PING|QUIT|SCRIPT|COMMAND|CONFIG)\b/.test(statement);
  return OF_SESSION.test(statement) || WITHOUT_TABLE.test(statement) || (kind === 'read' && reads.some((name) => CATALOG.test(name)));
}
