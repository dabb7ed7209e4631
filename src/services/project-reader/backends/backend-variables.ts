/** The environment variables that the source of a backend in another language than JavaScript mentions. */
import type { SourceVariables } from '../settings/source-variables.ts';
import { filesBelow, textIn } from './stacks/stack.ts';

const SOURCE = /\.(py|rb|php|go|java|kt|exs?|rs|cs)$|^(application.*\.(properties|ya?ml)|database\.yml)$/;
/** The forms of Python, Ruby, PHP, Go, Java and Rust that give no default value. */
const READ =
  /(?:environ\[|ENV\[|(?:ENV\.fetch|environ\.get|[gG]etenv|\benv(?:\.\w+)?|\bconfig|\b(?:env|dotenvy?)::var)\()\s*['"]([A-Z][A-Z0-9_]+)['"]\s*[\])](?!\s*(?:\.(?:unwrap_or|ok\(|is_|map\(|or)|or\b|\|\||\?|\{|do\b|[!=]=))/g;
/** As in `getenv('A') ? intval(getenv('A')) : 25`. */
const CONDITIONAL_READ = /getenv\([^)\n]*\)[^?\n]{0,20}\?.*/g;
const PLACEHOLDER_OF_SPRING = /\$\{([A-Z][A-Z0-9_]+)\}/g;
/** A field of pydantic's settings is read from the variable of that name, in any case. */
const FIELD_OF_PYDANTIC = /^ {4}(\w+): [\w.[\]]+$/gm;
const SETTINGS_CLASS = /^class \w+\(BaseSettings\):.*(?:\r?\n(?!\S).*)*/gm;
/** Variables that the system or CI sets. A made-up value would keep the service from starting. */
const SYSTEM_VARIABLE =
  /^(PATH|HOME|USER|SHELL|PWD|LANG|TERM|TZ|TMPDIR|PYTHONPATH|JAVA_HOME|(HTTPS?|ALL|NO)_PROXY|CI|(CI|CARGO)_\w+|GITHUB_(SHA|REF\w*))$/;

export function findBackendVariables(folder: string): SourceVariables {
  const [withoutDefault, possible] = [new Set<string>(), new Set<string>()];
  for (const path of filesBelow(folder, SOURCE)) {
    const text = textIn(folder, path);
    const isSpring = /\.(properties|ya?ml)$/.test(path) && !path.endsWith('database.yml');
    if (!isSpring && !/env|BaseSettings|decouple/i.test(text)) continue;
    for (const [word] of text.matchAll(/\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b/g)) possible.add(word);
    // Laravel's own settings read dozens of variables that may stay unset.
    if (!/(^|\/)config\/\w+\.php$/i.test(path))
      for (const [, name = ''] of text.replace(CONDITIONAL_READ, '').matchAll(isSpring ? PLACEHOLDER_OF_SPRING : READ))
        withoutDefault.add(name);
    for (const [settings] of text.matchAll(SETTINGS_CLASS))
      for (const [, name = ''] of settings.matchAll(FIELD_OF_PYDANTIC)) withoutDefault.add(name.toUpperCase());
  }
  for (const names of [withoutDefault, possible]) for (const name of names) if (SYSTEM_VARIABLE.test(name)) names.delete(name);
  return { withoutDefault, possible: new Set([...possible, ...withoutDefault]) };
}
