/**
 * Makes Jest, Vitest and `node --test` run one file at a time, once, in the same order in every pass, and past failed tests.
 * It changes the arguments within the runner's process, so it also works behind `npm test` and other scripts.
 */

export function forceOneWorker(load: NodeJS.Require, host: Pick<NodeJS.Process, 'argv' | 'execArgv' | 'execPath' | 'exit'>): void {
  const [, script = '', ...args] = host.argv;
  /** Takes out the options of these names with their values, which are numbers or booleans, and adds others. */
  const replace = (words: readonly string[], names: string, added: readonly string[]): string[] => {
    const isNamed = (word = ''): boolean => new RegExp(`^--?(no-)?(${names})(=|\\d*$)`, 'i').test(word);
    const kept = words.filter((word, i) => !isNamed(word) && !(isNamed(words[i - 1]) && /^(\d+%?|true|false)$/.test(word)));
    const end = kept.includes('--') ? kept.indexOf('--') : kept.length;
    return [...kept.slice(0, end), ...added, ...kept.slice(end)];
  };

  if (/\/\.?bin\/jest(\.js)?$/.test(script)) {
    const workers = args.some((word) => /^(-i|--run-?in-?band)(=true)?$/i.test(word)) ? [] : ['--maxWorkers=1'];
    const added = [...workers, '--maxConcurrency=1', '--bail=0', '--coverage=false', '--forceExit', '--ci'];
    const names = 'w|max-?workers|max-?concurrency|b|bail|coverage|randomize|force-?exit|ci|u|update-?snapshot|watch|watch-?all';
    host.argv.splice(2, args.length, ...replace(args, names, added));
    // Jest orders the files by the results in this file. `--no-cache` would also compile every file again.
    const fs = load('fs') as typeof import('node:fs');
    const { existsSync } = fs;
    fs.existsSync = (path) => !String(path).includes('/perf-cache-') && existsSync(path);
  } else if (/\/(\.bin\/vitest|vitest\/vitest\.mjs)$/.test(script)) {
    const added = ['--run', '--no-file-parallelism', '--maxConcurrency=1', '--bail=0', '--no-cache', '--coverage.enabled=false'];
    const names =
      'run|w|watch|file-?parallelism|m(ax|in)-?workers|max-?concurrency|bail|cache|coverage(\\.enabled)?|u|update|sequence\\.shuffle(\\.\\w+)?';
    host.argv.splice(2, args.length, ...replace(args, names, added));
  } else if (host.execArgv.includes('--test') && !host.execArgv.includes('--test-concurrency=1')) {
    if (!(load('worker_threads') as typeof import('node:worker_threads')).isMainThread) return;
    // Node.js has read its own options already.
    const { spawnSync } = load('child_process') as typeof import('node:child_process');
    const options = replace(host.execArgv, 'test-concurrency|watch', ['--test-concurrency=1']);
    host.exit(spawnSync(host.execPath, [...options, ...host.argv.slice(1)], { stdio: 'inherit' }).status ?? 1);
  }
}
