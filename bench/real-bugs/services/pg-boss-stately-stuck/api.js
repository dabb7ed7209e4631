import { serve } from '../support/http.js';
import { startBoss } from './boss.js';

const boss = await startBoss({ supervise: false });

serve({ 'POST /products': (product) => boss.send('reindex', { product }, { singletonKey: product }) });
