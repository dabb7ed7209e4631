/** `npm run report:picture -- FILE`: takes the README's picture from FILE, the `report.html` of the tutorial. Needs `chromium`. */
import { join } from 'node:path';
import { LightconeError } from '../src/base/core/index.ts';
import { Browser } from '../web/browser.ts';
import { root } from './modules.ts';

const [report] = process.argv.slice(2);
if (report === undefined) throw new LightconeError('LC_USAGE', 'name the report.html that step 3 of docs/tutorial.md writes');
const browser = await Browser.launch();
try {
  const { page, trouble } = await browser.open(report, { width: 1200 });
  if (trouble.length > 0) throw new Error(`the page has errors: ${trouble.join('; ')}`);
  const finding = page.locator('section').first();
  await finding.screenshot({ path: join(root, 'docs', 'report.png') });
  console.log('docs/report.png: written');
} finally {
  await browser.close();
}
