import { DBOS } from '@dbos-inc/dbos-sdk';
import './workflow.js';

await DBOS.launch();
await DBOS.shutdown();
