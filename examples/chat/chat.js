// The whole chat is one stream. Each window appends to it with a producer of its own, and follows it.
import { DurableStream, IdempotentProducer, createFetchWithBackoff, stream } from "@durable-streams/client";

const form = document.querySelector("form");
const lines = document.querySelector("#lines");
const status = document.querySelector("#status");

let masters = await (await fetch("masters.json")).json();
const url = `${masters[0]}/v1/stream/chat/lobby`;
const backoffOptions = { initialDelay: 100, maxDelay: 1000, multiplier: 1.5 };

/** Turns to the next master when one fails. Behind a load balancer or a Kubernetes Service, plain fetch will do. */
async function fetchFromAMaster(target, options) {
  const [master, ...others] = masters;
  const { pathname, search } = new URL(target);
  try {
    return await fetch(master + pathname + search, options);
  } catch (failure) {
    masters = [...others, master];
    status.textContent = "Reconnecting…";
    throw failure;
  }
}

function show({ author, text }) {
  const line = document.createElement("p");
  const name = document.createElement("bdi");
  name.textContent = author;
  line.append(name, String(text));
  lines.append(line);
}

function stop(error) {
  status.textContent = `${error.message}. Reload the page.`;
  form.querySelector("button").disabled = true;
}

const options = { url, fetch: fetchFromAMaster, backoffOptions, warnOnHttp: false };
const chat = await DurableStream.create({ ...options, contentType: "application/json" });

// The producer repeats an append until a master has stored it, and the master stores it only once.
const producer = new IdempotentProducer(chat, crypto.randomUUID(), {
  fetch: createFetchWithBackoff(fetchFromAMaster, backoffOptions),
  maxInFlight: 1,
  onError: stop,
});
form.addEventListener("submit", (event) => {
  event.preventDefault();
  producer.append(JSON.stringify(Object.fromEntries(new FormData(form))));
  form.elements.text.value = "";
});
form.querySelector("button").disabled = false;

// An offset holds on every node, so the reader continues after a broken connection without a gap.
for (let offset = "-1"; ; ) {
  try {
    const reader = await stream({ ...options, offset, live: "sse" });
    reader.subscribeJson((batch) => {
      batch.items.filter((item) => item?.text).forEach(show);
      offset = batch.offset;
      lines.scrollTop = lines.scrollHeight;
      status.textContent = `Connected to ${masters[0]}`;
    });
    await reader.closed;
    if (reader.streamClosed) {
      stop(new Error("The chat is closed"));
      break;
    }
  } catch (error) {
    if (error.status) {
      stop(error); // the node has refused, for example because the stream was deleted
      break;
    }
    status.textContent = "Reconnecting…";
  }
  await new Promise((resume) => setTimeout(resume, 200));
}
