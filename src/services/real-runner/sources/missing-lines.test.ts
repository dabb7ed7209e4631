import { describe, expect, it } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import { adviseOnSourceMaps } from './missing-lines.ts';

function adviceFor(paths: readonly string[], command = 'npm start'): readonly string[] {
  const cwd = writeProject(Object.fromEntries(paths.map((path) => [path, ''])));
  return adviseOnSourceMaps([{ command: { file: 'sh', args: ['-c', command], cwd }, environment: () => ({}) }]);
}

describe('the advice on source maps', () => {
  const next = ['.next/BUILD_ID', '.next/server/app/route.js', '.next/server/middleware.js.map'];

  it.each([
    ['serverSourceMaps', next],
    ['turbopackSourceMaps', [...next, '.next/server/chunks/[turbopack]_runtime.js']],
    ['nuxt.config', ['.nuxt/app.mjs', '.output/nitro.json', '.output/server/index.mjs']],
    ['nitro({', ['.output/nitro.json', '.output/server/index.mjs']],
    ['vite.config', ['.svelte-kit/output/server/index.js']],
    ['tsconfig.json', ['nest-cli.json', 'dist/main.js']],
  ])('names %s for a build without maps', (setting, paths) => expect(adviceFor(paths)).toEqual([expect.stringContaining(setting)]));

  it('is absent for a build with maps', () => expect(adviceFor([...next, '.next/server/app/route.js.map'])).toEqual([]));
  it('is absent for a development server', () => expect(adviceFor(next, 'npm run dev')).toEqual([]));
  it('is absent for the build of a front end', () => expect(adviceFor(['dist/index.js'])).toEqual([]));
});
