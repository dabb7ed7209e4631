/** Finds the framework that has generated a statement, and describes a remedy in that framework's API. */
import { posix } from 'node:path';
import { readText } from '../../../base/node/optional-files.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { sqlOf } from '../sql/text.ts';
import { type Cell, FRAMEWORKS, type Framework, type IsolationLevel } from './table.ts';

/** What a remedy needs from a framework. With `opensTransaction`, the code has no transaction there yet. */
export type Means = { readonly call: Cell | { readonly level: IsolationLevel }; readonly opensTransaction?: boolean };

const MOST_BYTES = 512 * 1024;
const LANGUAGES: { readonly [each in Framework['language']]: readonly [extension: RegExp, ...manifests: string[]] } = {
  python: [/\.py$/, 'requirements.txt', 'pyproject.toml', 'Pipfile', 'setup.py', 'manage.py'],
  ruby: [/\.r[bu]$/, 'Gemfile', 'config.ru'],
  php: [/\.php$/, 'composer.json'],
  javascript: [/\.([cm]?[jt]sx?|vue|svelte|astro)$/, 'package.json'],
  java: [/\.(java|kt)$/, 'pom.xml', 'build.gradle', 'build.gradle.kts'],
  go: [/\.go$/, 'go.mod'],
};

const foldersAbove = (path: string): readonly string[] =>
  posix.dirname(path) === path ? [] : [posix.dirname(path), ...foldersAbove(posix.dirname(path))];

/**
 * Finds the framework that generated `steps`, which went to one store. Candidates are the frameworks whose SQL style matches a step,
 * so hand-written SQL has none. The source file must name exactly one candidate. If it names none, the manifests above it decide.
 */
export function frameworkOf(steps: readonly ServiceStep[]): Framework | undefined {
  const file = steps.find(({ line }) => line)?.line?.file;
  const possible = FRAMEWORKS.filter(
    ({ language, query }) =>
      (file === undefined || LANGUAGES[language][0].test(file)) &&
      steps.some((step) => query?.test(sqlOf(step)[0]) ?? step.peer === 'mongodb'),
  );
  const manifestsOf = ({ language }: Framework): readonly string[] =>
    foldersAbove(file ?? 'file').flatMap((folder) => LANGUAGES[language].slice(1).map((name) => `${folder}/${name}`));
  const isNamedIn = ({ sign }: Framework, paths: readonly string[]) => paths.some((path) => sign.test(readText(path, MOST_BYTES) ?? ''));
  const inFile = possible.filter((each) => file !== undefined && isNamedIn(each, [file]));
  const [framework, ...others] = inFile.length > 0 ? inFile : possible.filter((each) => isNamedIn(each, manifestsOf(each)));
  return others.length > 0 ? undefined : framework && { ...framework, ...framework.byStore?.[steps[0]?.peer ?? ''] };
}

/** A sentence such as "In Django, add .select_for_update()". Undefined if the framework has no call for the remedy. */
export function describeCall(framework: Framework, { call, opensTransaction }: Means): string | undefined {
  const { name, transaction, isolation } = framework;
  if (call === 'transaction') return transaction && `In ${name}, use ${transaction}.`;
  const action = typeof call === 'string' ? framework[call] : (isolation?.(call.level) ?? framework.statement);
  const around = opensTransaction ? `${call === 'immediate' ? ', and use' : ' inside'} ${transaction}` : '';
  return action && `In ${name}, ${action}${around}.`;
}
