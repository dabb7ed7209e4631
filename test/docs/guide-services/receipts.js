/** Mails a receipt for each order, and retries. The bug: it answers first, so the receipt is lost if the process dies. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createTransport } from 'nodemailer';
import { FIXED, serve } from '../../../examples/serve.js';

const transport = createTransport({ host: 'smtp.example', port: 25, socketTimeout: 2000 });

async function sendReceipt(id) {
  for (;;) {
    try {
      return await transport.sendMail({ from: 'shop@example.com', to: 'alice@example.com', subject: `Receipt for order ${id}` });
    } catch {
      await sleep(1000);
    }
  }
}

serve({
  async order(id) {
    const sending = sendReceipt(id);
    if (FIXED) await sending;
  },
});
