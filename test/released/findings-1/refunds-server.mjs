/** Repeats a refund without an idempotency key. */
import { serve } from './serve.mjs';

serve({
  async refund(id) {
    const send = () => fetch('https://payments.example/refunds', { method: 'POST', body: String(id), signal: AbortSignal.timeout(2000) });
    await send().catch(send);
  },
});
