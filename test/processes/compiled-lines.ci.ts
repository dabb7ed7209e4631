/** Source lines in Go and Rust, without packages from their registries. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { GO_REDIS, goService, isInstalled, rustOnRedis, searchCompiled } from './compiled-services.ts';

describe.skipIf(whyNoFence() !== null)('a lost update (needs namespaces)', () => {
  it.skipIf(!isInstalled('go'))('has source lines in a stripped Go program, through an inlined helper (needs Go)', async () => {
    const service = goService('', GO_REDIS, "-ldflags='-s -w'");
    expect(await searchCompiled(service, 'redis')).toEqual({ lines: ['till.go:2', 'till.go:3'], notes: [] });
  });

  it.skipIf(!isInstalled('rustc'))('has source lines in an optimized Rust program with debug information (needs Rust)', async () => {
    expect(await searchCompiled(rustOnRedis('-O -g'), 'redis')).toEqual({ lines: ['till.rs:2', 'till.rs:3'], notes: [] });
  });
});
