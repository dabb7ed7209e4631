/** A server's settings and paths. A profile may hold passwords, so it is never printed or journalled. */
import { IS_SUPERUSER, type Server } from '../server.ts';

export interface Setting {
  readonly name: string;
  readonly value: string;
  /** What the files say, which a restart would apply. Null: they do not set it, or this user may not read them. */
  readonly fileValue: string | null;
  /** `data` and `outside` are files in and outside the data folder; `altered` is postgresql.auto.conf. */
  readonly origin: 'default' | 'data' | 'outside' | 'altered' | 'command line';
  readonly context: string;
  readonly isText: boolean;
}

export interface Profile {
  readonly node: string;
  readonly settings: ReadonlyMap<string, Setting>;
  /** Their folders by oid. */
  readonly tablespaces: { readonly [oid: string]: string };
}

const FILES = 'SELECT DISTINCT ON (1) lower(name), setting, sourcefile FROM pg_file_settings ORDER BY 1, seqno DESC';
const NO_FILES = 'SELECT NULL::text, NULL::text, NULL::text';

const settingsQuery = (
  files: string,
): string => `SELECT name, coalesce(reset_val, '') AS value, "fileValue", context, vartype = 'string' AS "isText",
  CASE WHEN source = 'command line' THEN source WHEN path IS NULL THEN 'default' WHEN path LIKE '%/postgresql.auto.conf' THEN 'altered'
    WHEN starts_with(path, (SELECT setting FROM pg_settings WHERE name = 'data_directory') || '/') THEN 'data' ELSE 'outside' END AS origin
  FROM pg_settings LEFT JOIN (${files}) files(key, "fileValue", file) ON key = lower(name), coalesce(file, sourcefile) path`;
const TABLESPACES = "SELECT oid, path FROM pg_tablespace, pg_tablespace_location(oid) path WHERE path LIKE '/%'";

export function profileOf(server: Server): Promise<Profile> {
  return server.use(async (session) => {
    const query = settingsQuery((await session.holds(IS_SUPERUSER)) ? FILES : NO_FILES);
    // This session's own settings would hide where the server's values come from.
    await session.rows(
      'BEGIN; RESET ALL; SET search_path = pg_catalog; SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0',
    );
    const settings = await session.objects<Setting>(query).finally(() => session.rows('ROLLBACK'));
    return {
      node: server.node,
      settings: new Map(settings.map((setting) => [setting.name, setting])),
      tablespaces: Object.fromEntries(await session.rows(TABLESPACES)),
    };
  });
}

export const settingOf = ({ settings }: Profile, name: string): string => settings.get(name)?.value ?? '';

/** Commands, connection strings and the text settings of extensions may contain a password. */
export const mayBeSecret = ({ name, isText }: Setting): boolean => isText && /_command$|conninfo|\./.test(name);

export const commandLineOf = ({ settings }: Profile): readonly Setting[] =>
  [...settings.values()].filter(({ origin }) => origin === 'command line');
