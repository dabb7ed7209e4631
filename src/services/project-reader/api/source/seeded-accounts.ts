/** Finds the logins that a project's seeds make. It reads seed files, example env files and a description, and never a real `.env`. */
import { basename, relative } from 'node:path';
import { isPasswordName } from '../../../recording/index.ts';
import { listProjectFiles, readForSearch } from './project-files.ts';
import type { ApiSource, SeededAccount, Shape } from './source.ts';

const MAX_BYTES = 300_000;
const MAX_ACCOUNTS = 12;
const SEED_FILE =
  /(seed|fixture|initdb|init\.sql|bootstrap|migration|(^|[\\/])(data|db|sql)[\\/.]).*(?<=\.([cm]?[jt]s|py|rb|php|sql|json|ya?ml))$/i;
const EXAMPLE_ENV = /^\.?env[.-](.*[.-])?(example|sample|template|dist)([.-].*)?$|^(example|sample)\.env$/i;
const EMAIL = /['"`]([\w.+-]{1,64}@[\w-]{1,64}(?:\.[\w-]{1,30}){1,3})['"`]/g;
const USERNAME = /user_?name['"]?\s*[:=]\s*['"`]([\w.-]{2,40})['"`]/gi;
const PASSWORDS = [
  /(?:hash\w{0,20}|encrypt\w{0,20}|\bmake|crypt)\(\s*['"`]([^'"`\s]{3,64})['"`]/gi,
  /pass(?:word|wd)?\w{0,20}['"]?\s*(?:=>|[:=]|\|\||\?\?)\s*['"`]([^'"`\s]{3,64})['"`]/gi,
  /(?:--|\/\/|#)[^\n]{0,80}password(?: is|:| =)\s+['"]?([^\s'"]{3,64})/gi,
];

const isHash = (text: string): boolean => /^\$(2[aby]|argon|scrypt)|^[0-9a-f]{32,}$|^sha\d+$|\$\{/.test(text);
const locate = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map((match) => ({ at: match.index, value: match[1] as string }));

/** Each login with the password that stands nearest to it. */
function readSeeds(text: string): SeededAccount[] {
  const passwords = PASSWORDS.flatMap((pattern) => locate(text, pattern)).filter(({ value }) => !isHash(value));
  const emails = locate(text, EMAIL);
  return [...emails, ...locate(text, USERNAME)].slice(0, 50).flatMap(({ at, value: login }) => {
    const distance = (password: { at: number }): number => (password.at > at ? password.at - at : 2 * (at - password.at));
    const [nearest] = passwords.toSorted((a, b) => distance(a) - distance(b));
    return nearest === undefined ? [] : { login, password: nearest.value };
  });
}

/** Pairs such as ADMIN_EMAIL and ADMIN_PASSWORD. */
function readExampleEnv(text: string): SeededAccount[] {
  const variables = new Map(
    [...text.matchAll(/^(?:export )?(\w+)\s*=\s*['"]?([^'"\s#]+)/gm)].map(([, name, value]) => [name as string, value as string]),
  );
  return [...variables].flatMap(([name, login]) => {
    const prefix = /^(\w*(?:ADMIN|SEED|SUPER|OWNER|DEFAULT|INITIAL|DEMO)\w*?)_?(?:EMAIL|USERNAME|USER|LOGIN)$/.exec(name)?.[1];
    const password = variables.get(`${prefix}_PASSWORD`) ?? variables.get(`${prefix}_PASS`);
    return password === undefined || /PGADMIN|MONGO|RABBIT|MINIO|DB_/.test(name) ? [] : { login, password };
  });
}

function readExamples(shape: Shape | undefined): SeededAccount[] {
  const properties = shape?.properties ?? [];
  const login = properties.find(({ name }) => /mail|user|login|identifier/i.test(name))?.shape.example;
  const password = properties.find(({ name }) => isPasswordName(name))?.shape.example;
  const own = typeof login === 'string' && typeof password === 'string' && password !== 'string' ? [{ login, password }] : [];
  return [...own, ...properties.flatMap((property) => readExamples(property.shape))];
}

/** The likeliest administrators come first. */
export function findSeededAccounts(folders: readonly string[], source: ApiSource | null = null): SeededAccount[] {
  const found = folders.flatMap((folder) =>
    listProjectFiles([folder]).flatMap((path) => {
      if (EXAMPLE_ENV.test(basename(path))) return readExampleEnv(readForSearch(path, MAX_BYTES));
      const isSeed =
        SEED_FILE.test(relative(folder, path)) && !/(^|[\\/])(tests?|__tests__|e2e)[\\/]|\.(test|spec|d)\./.test(relative(folder, path));
      return isSeed ? readSeeds(readForSearch(path, MAX_BYTES)) : [];
    }),
  );
  const logins =
    source?.endpoints.filter(({ method, path }) => method === 'POST' && /log-?in|sign-?in|auth|session|token/i.test(path)) ?? [];
  const all = [...found, ...logins.flatMap(({ body }) => readExamples(body?.shape))];
  const distinct = [...new Map(all.map((account) => [JSON.stringify(account), account])).values()];
  const rank = ({ login }: SeededAccount): number => Number(!/admin|root|owner/i.test(login)) + (login.includes('@') ? 0 : 2);
  return distinct.sort((a, b) => rank(a) - rank(b)).slice(0, MAX_ACCOUNTS);
}
