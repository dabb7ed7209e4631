/** A lost update is reported with its two source lines, with common Go and Rust drivers. The builds download their packages. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import {
  GO_GORM,
  GO_PGX,
  GO_REDIS,
  GO_SQL,
  goService,
  isInstalled,
  RUST_DIESEL,
  RUST_SQLX,
  RUST_TOKIO_POSTGRES,
  rustOnRedis,
  searchCompiled,
} from './compiled-services.ts';

const PGX = 'github.com/jackc/pgx/v5@v5.9.2';

describe.skipIf(whyNoFence() !== null || !isInstalled('go'))('a lost update in Go (needs namespaces and Go)', () => {
  it.each([
    ['database/sql', goService(PGX, GO_SQL), 'postgres'],
    ['a batch of pgx in generated code', goService(PGX, GO_PGX), 'postgres'],
    ['GORM', goService('gorm.io/driver/mysql@v1.5.7 gorm.io/gorm@v1.31.2', GO_GORM), 'mysql'],
    ['trimmed paths in a position-independent program', goService('', GO_REDIS, '-trimpath -buildmode=pie'), 'redis'],
  ])('is reported with source lines when using %s', async (_name, service, database) => {
    expect(await searchCompiled(service, database)).toEqual({ lines: ['till.go:2', 'till.go:3'], notes: [] });
  });

  it('comes with a note if the source is newer than the program', async () => {
    const service = goService('', GO_REDIS);
    const { notes } = await searchCompiled({ ...service, build: `${service.build} && touch -d '1 hour ago' shop` }, 'redis');
    expect(notes).toEqual([expect.stringMatching(/\.go is newer than the program/)]);
  });
});

describe.skipIf(whyNoFence() !== null || !isInstalled('cargo'))('a lost update in Rust (needs namespaces and Cargo)', () => {
  it.each([
    ['sqlx', RUST_SQLX],
    ['Diesel', RUST_DIESEL],
  ])('is reported with source lines when using %s', async (_name, service) => {
    expect(await searchCompiled(service, 'postgres')).toEqual({ lines: ['till.rs:2', 'till.rs:3'], notes: [] });
  });

  it('is found without lines in a build without debug information, and the report says what to change', async () => {
    const notes = [expect.stringContaining('debug = "line-tables-only"')];
    expect(await searchCompiled(rustOnRedis('-O'), 'redis')).toEqual({ lines: [null, null], notes });
  });

  it("gets no lines with tokio-postgres, instead of the line that spawns the connection's task", async () => {
    const notes = [expect.stringContaining('could not trace a statement')];
    expect(await searchCompiled(RUST_TOKIO_POSTGRES, 'postgres')).toEqual({ lines: [null, null], notes });
  });
});
