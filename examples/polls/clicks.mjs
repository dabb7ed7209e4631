/** What a person would do after `lightcone record`. `CHROMIUM` names the browser. */
import { chromium } from 'playwright-core';

const { BASE_URL, CHROMIUM = '/usr/bin/chromium' } = process.env;
const NEXT_WEEK = new Date(Date.now() + 7 * 86_400_000).toISOString().slice(0, 10);
const browser = await chromium.launch({ executablePath: CHROMIUM });
const page = await browser.newPage();
const press = (name) => Promise.all([page.waitForEvent('load'), page.getByRole('button', { name }).click()]);

async function logIn(email) {
  await page.fill('[name=email]', email);
  await press('Log in');
  const mail = await (await fetch(`${BASE_URL}/__lightcone/mail`)).json();
  await page.goto(mail.at(-1).links[0]);
}

await page.goto(BASE_URL);
await logIn('alice@polls.example');
await page.fill('[name=question]', 'Tabs or spaces?');
await page.fill('[name=closes]', NEXT_WEEK);
await press('Ask');
await press('Vote');
await press('Log out');
await logIn('bob@polls.example');
await press('Vote');
await browser.close();
