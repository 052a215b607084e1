// The programs of docs/use/shop.md in TypeScript, with the short times of ShopGuideIT. Their streams lie under "ts/".
import { BEGINNING, type ClaimedJob, Client, NotFoundError, OffsetMismatchError, OutcomeUnknownError, type Write } from "replog";

type Placed = { type: "placed"; item: string; count: number; due: number };
type Event = { type: string };

export const client = new Client();
const suppress = (...kinds: (new (...args: never[]) => Error)[]) => (error: unknown): undefined => {
  if (!kinds.some((kind) => error instanceof kind)) throw error;
};
const lastOf = async <T>(name: string) => (await client.read<T>(name, { last: 1 }).catch(suppress(NotFoundError)))?.values.at(-1);
const tryCommit = (writes: Write[]) => client.commit(writes).catch(suppress(OffsetMismatchError, OutcomeUnknownError));

async function stockOf(item: string): Promise<[number, string]> {
  const [count, offset] = (await lastOf<[number, string]>(`ts/snapshots/stock/${item}`)) ?? [0, BEGINNING];
  const page = await client.read<number>(`ts/stock/${item}`, offset);
  const stock: [number, string] = [page.values.reduce((sum, change) => sum + change, count), page.offset];
  if (page.values.length >= 100) await client.append(`ts/snapshots/stock/${item}`, stock, { create: { maxAppends: 1 } });
  return stock;
}

export async function place(order: string, item: string, count: number): Promise<string> {
  if (count < 1) throw new RangeError("an order needs at least one item");
  for (;;) {
    const [left, offset] = await stockOf(item);
    if (await lastOf(`ts/orders/${order}`)) return "placed";
    if (left < count) return "sold out";
    const event: Placed = { type: "placed", item, count, due: Date.now() + 3000 };
    const creation = { stream: `ts/orders/${order}`, append: [event], at: BEGINNING, create: true };
    if (await tryCommit([creation, { stream: `ts/stock/${item}`, append: [-count], at: offset }])) return "placed";
  }
}

function settle(order: string, outcome: string, offset: string): Write[] {
  const hook = { stream: `ts/hooks/${order}`, append: [{ order, type: outcome }], create: { ttlMs: 7 * 86_400_000 } };
  return [{ stream: `ts/orders/${order}`, append: [{ type: outcome }], at: offset }, hook];
}

const stateOf = (events: Event[]) => events.find(({ type }) => type === "paid" || type === "cancelled")?.type ?? "placed";

export async function pay(order: string): Promise<string> {
  for (;;) {
    const { values, offset } = await client.read<Event>(`ts/orders/${order}`);
    if (stateOf(values) !== "placed") return stateOf(values);
    if (await tryCommit(settle(order, "paid", offset))) return "paid";
  }
}

async function cancelIfUnpaid(job: ClaimedJob): Promise<void> {
  const { values, offset } = await client.read<Event>(job.stream);
  if (stateOf(values) !== "placed") return;
  const { item, count, due } = values[0] as Placed;
  const delayMs = due - Date.now();
  if (delayMs > 0) return job.defer({ delayMs, wakeOnAppend: true });
  const cancellation = settle(job.stream.replace("ts/orders/", ""), "cancelled", offset);
  await job.finish([...cancellation, { stream: `ts/stock/${item}`, append: [count] }]).catch(suppress(OffsetMismatchError));
}

async function send(tenants: string, { stream, values }: ClaimedJob): Promise<void> {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": stream };
  const response = await fetch(`${tenants}/${stream.split("/")[2]}`, { method: "POST", headers, body: JSON.stringify(values[0]), signal: AbortSignal.timeout(5000) });
  await response.body?.cancel();
  if (!response.ok) throw new Error(`status ${response.status}`);
}

/** Runs the timer and the sender. `tenants` is the URL below which each tenant takes its webhooks. */
export async function work(tenants: string): Promise<void> {
  const options = { concurrency: 16, leaseMs: 3000 };
  await Promise.all([
    client.work("timer", "ts/orders/", cancelIfUnpaid, options),
    client.work("sender", "ts/hooks/", (job) => send(tenants, job), { ...options, maxAttempts: 8, pauseMs: (attempt) => 10 * attempt }),
  ]);
}
