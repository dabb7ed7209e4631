/** One service in five languages, each with three bugs. LANGUAGE and BUG select the variant, and FIXED=1 fixes the bug. */
const { LANGUAGE = 'node', BUG = 'lease', FIXED = '0' } = process.env;

const COMMANDS = { node: 'node shop.mjs', python: 'python3 shop.py', ruby: 'ruby shop.rb', java: 'java -cp . Shop', go: './shop' };
const ROUTES = { lease: 'payOut', timeout: 'charge', daily: 'subscribe' };

export default {
  services: { web: { command: COMMANDS[LANGUAGE], env: { BUG, FIXED } } },
  databases: ['redis'],
  hosts: { 'http://bank.example': () => Response.json({ status: 'done' }) },
  faults: ['delay', 'calendar'],
  operations: { [ROUTES[BUG]]: ({ url }) => fetch(`${url}/${ROUTES[BUG]}`, { method: 'POST' }) },
};
