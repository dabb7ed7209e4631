/** `npm run lab:picture`: takes the picture of the playground that its guide shows. Needs `chromium`. */
import { join } from 'node:path';
import { labSite, serveSite } from '../src/verdicts/report/node/index.ts';
import { Browser } from '../web/browser.ts';
import { root } from './modules.ts';

const server = await serveSite(labSite(), 0);
const browser = await Browser.launch();
try {
  const { page, trouble } = await browser.open(server.url, { width: 1440, height: 900, scheme: 'dark' });
  await page.evaluate('document.fonts.ready');
  if (trouble.length > 0) throw new Error(`the page has errors: ${trouble.join('; ')}`);
  await page.screenshot({ path: join(root, 'docs', 'lab.png') });
  console.log('docs/lab.png: written');
} finally {
  await browser.close();
  await server.close();
}
