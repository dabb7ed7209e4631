/** The roles that a project's source names, so that an account can be given one that has more rights. */
import { basename } from 'node:path';
import { listProjectFiles, readForSearch } from './project-files.ts';

const MAX_SOURCE_BYTES = 200_000;
const MAX_ROLES = 6;
const QUOTED_WORD = /['"]([A-Za-z][A-Za-z_-]{2,24})['"]/g;
/** The words near a role that are none, and the roles that have no special rights. */
const NO_PRIVILEGE =
  /role|^(users?|guest|member|customer|client|viewer|string|text|varchar|enum|name|email|password|ids?|uuid|object|array|number|forbidden|unauthorized|express|mongoose|sequelize|typeorm|zod|joi|jwt|cascade)$/i;
const HIGHEST = /admin|owner|root|super/i;

/** The highest roles come first, and then those that are named most often. */
export function findRoleNames(folders: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const path of listProjectFiles(folders).filter((file) => /\.([cm]?[jt]s|sql)$/.test(file))) {
    const text = readForSearch(path, MAX_SOURCE_BYTES);
    const isListOfRoles = /^(user[.-]?)?roles?([.-](enum|constants?))?\.\w+$/i.test(basename(path));
    const lines = text.split('\n').filter((line) => !/import |require\(/.test(line) && (isListOfRoles || /role/i.test(line)));
    const enums =
      text.match(/\b\w*roles?\w*\s*=?\s*(Object\.freeze\()?\{[^{}]{1,500}\}/gi)?.filter((block) => !/=>|\(\)/.test(block)) ?? [];
    for (const [, word = ''] of [...lines, ...enums].join('\n').matchAll(QUOTED_WORD))
      if (!NO_PRIVILEGE.test(word)) counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  const rank = ([word, count]: readonly [string, number]): number => (HIGHEST.test(word) ? 1000 : 0) + count;
  return [...counts]
    .sort((a, b) => rank(b) - rank(a))
    .slice(0, MAX_ROLES)
    .map(([word]) => word);
}
