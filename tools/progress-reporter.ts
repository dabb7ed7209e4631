/**
 * A vitest reporter for `npm run test:all`, which takes hours: it prints each campaign when it ends and each failure when
 * it happens, so a run that is stopped early still says what passed.
 */
import type { Reporter, TestCase, TestModule } from 'vitest/node';

export default class ProgressReporter implements Reporter {
  onTestCaseResult(test: TestCase): void {
    const result = test.result();
    if (result.state !== 'failed') return;
    console.log(`failed: ${test.module.relativeModuleId}: ${test.fullName}`);
    for (const error of result.errors) console.log(`${error.stack ?? error.message}\n${error.diff ?? ''}`);
  }

  onTestModuleEnd(module: TestModule): void {
    const path = module.relativeModuleId;
    if (module.state() !== 'failed' && !path.endsWith('.campaign.ts')) return;
    console.log(`${module.state().padEnd(7)} ${(module.diagnostic().duration / 1000).toFixed(0).padStart(5)} s  ${path}`);
    for (const error of module.errors()) console.log(error.stack ?? error.message);
  }
}
