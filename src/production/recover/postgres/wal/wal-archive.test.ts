import fc from 'fast-check';
import { expect, it } from 'vitest';
import { archivePathsIn } from './wal-archive.ts';

it.for([
  ['test ! -f /wal/%f && cp %p /wal/%f', ['/wal/%f']],
  ['gunzip </wal/%f.gz >%p', ['/wal/%f.gz']],
  ['rsync -a %p /wal/', ['/wal/%f']],
  [`/bin/sh -c 'dd if="/old wal/%f" of=%p'`, ['/old wal/%f']],
  ['output=$(cp %p /wal/%f 2>&1)', ['/wal/%f']],
  ['scp %p backup:/wal/%f', []],
  ['cp $ARCHIVE/%f %p', []],
  ['pgbackrest --stanza=main archive-get %f "%p"', []],
] as const)('the command %s names the paths %j', ([command, paths]) => {
  expect(archivePathsIn(command)).toEqual(paths);
});

it('a quoted or escaped folder is found whatever its name', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^[a-z ;&|<>()=.-]+$/), (name) => {
      for (const word of [`"/${name}/%f"`, `'/${name}'/%f`, `/${name.replace(/\W/g, '\\$&')}/%f`])
        expect(archivePathsIn(`cp ${word} %p`)).toEqual([`/${name}/%f`]);
    }),
    { seed: 1 },
  );
});
