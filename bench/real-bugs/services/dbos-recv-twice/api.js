import { DBOS } from '@dbos-inc/dbos-sdk';
import { serve } from '../support/http.js';
import { checkout } from './workflow.js';

await DBOS.launch();

serve({
  'POST /checkouts': async (id) => (await DBOS.startWorkflow(checkout, { workflowID: id })()).workflowID,
  'POST /payments': (id) => DBOS.send(id, 'paid', 'payment'),
});
