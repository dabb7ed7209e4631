/** Starts a thread's script with V8's compile cache, which a thread does not inherit. It must be on before the script's imports load. */
import * as nodeModule from 'node:module';
import { workerData } from 'node:worker_threads';
import { resolveSourcesDirectly } from '../shell/source-imports.ts';

nodeModule.enableCompileCache?.();
resolveSourcesDirectly();
await import((workerData as { readonly scriptUrl: string }).scriptUrl);
