/** The functions that expressions call: each as it runs during learning, and as the generated file defines it. */
import type { FunctionName } from './expressions.ts';

const PNG = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const DAY_MS = 86_400_000;
const FILE_TYPES: { readonly [extension: string]: string } = { png: 'image/png', csv: 'text/csv', pdf: 'application/pdf' };

function createFile(name: string): File {
  const extension = name.slice(-3);
  return new File([extension === 'png' ? Buffer.from(PNG, 'base64') : 'name\nexample\n'], name, { type: FILE_TYPES[extension] ?? '' });
}

export const FUNCTIONS: { readonly [Name in FunctionName]: (argument: unknown) => unknown } = {
  encodeURIComponent: (value) => encodeURIComponent(String(value)),
  json: (value) => JSON.stringify(value),
  letters: (number) => String(number).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit))),
  fourDigits: (number) => String(number).padStart(4, '0'),
  daysFromNow: (days) => new Date((Math.floor(Date.now() / DAY_MS) + Number(days) + 0.5) * DAY_MS).toISOString(),
  dayFromNow: (days) => new Date(Date.now() + Number(days) * DAY_MS).toISOString().slice(0, 10),
  uuid: (number) => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`,
  file: (name) => createFile(String(name)),
};

/** The definitions that generated code may need, by name. */
export const DEFINITIONS: { readonly [name: string]: string } = {
  json: 'const json = JSON.stringify;',
  letters: "const letters = (number) => String(number).replace(/\\d/g, (digit) => 'abcdefghij'[digit]);",
  fourDigits: "const fourDigits = (number) => String(number).padStart(4, '0');",
  daysFromNow: 'const daysFromNow = (days) => new Date((Math.floor(Date.now() / 86_400_000) + days + 0.5) * 86_400_000).toISOString();',
  dayFromNow: 'const dayFromNow = (days) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);',
  uuid: "const uuid = (number) => '00000000-0000-4000-8000-' + String(number).padStart(12, '0');",
  sleep: 'const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));',
  file: `function file(name) {
  const png = Buffer.from('${PNG}', 'base64');
  const type = { png: 'image/png', csv: 'text/csv', pdf: 'application/pdf' }[name.slice(-3)];
  return new File([name.endsWith('png') ? png : 'name\\nexample\\n'], name, { type });
}`,
  multipart: `function multipart(fields) {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields)) for (const item of [value].flat()) form.append(name, item);
  return form;
}`,
  ok: `/** The response to a request that has to succeed. */
async function ok(request) {
  const response = await request;
  if (response.status >= 400) throw new Error(\`\${response.url} answered \${response.status}: \${await response.text()}\`);
  return response;
}`,
  read: 'const read = async (request) => (await ok(request)).json();',
  graphql: `/** GraphQL refuses with status 200. */
async function graphql(request) {
  const answer = await read(request);
  if (answer.errors) throw new Error(answer.errors[0].message);
  return answer;
}`,
  findInMail: `/** The first group of the pattern, in the latest mail to the address that has a match. */
async function findInMail(mail, address, pattern) {
  await sleep(MAIL_WAIT_MS);
  const texts = mail.filter(({ to }) => to.includes(address)).map(({ links, text, html }) => [...links, text, html].join(' '));
  const match = texts.map((text) => pattern.exec(text)).findLast(Boolean);
  if (!match) throw new Error(\`no mail to \${address} matches \${pattern}\`);
  return decodeURIComponent(match[1]);
}`,
};
