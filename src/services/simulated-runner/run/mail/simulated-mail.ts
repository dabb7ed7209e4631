/** The mail of a simulated run, which is waited for in simulated time. */
import { LightconeError } from '../../../../base/core/index.ts';
import { MailStore } from '../../../experiments/index.ts';
import { checkFieldsInRun } from '../../runtime/process/check-fields.ts';
import { current, type Life, sleep, stopRun } from '../../runtime/process/life.ts';
import { isInOperation } from '../operation.ts';

export const createMailStore = (): MailStore =>
  new MailStore({
    isInOperation,
    nowUs: () => (current() as Life).nowUs,
    sleep: (ms) => sleep(current() as Life, ms),
    checkFields: checkFieldsInRun,
    refuse: (message) => stopRun(new LightconeError('LC_USAGE', message)),
  });
