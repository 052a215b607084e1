// Parses server-sent events as a node writes them, each with one line of data.
import { joined } from "./values.js";

export const EVENTS_TYPE = "text/event-stream";

export interface ServerEvent {
  type: string;
  data: string;
}

const LINE_FEED = 10;
/** Far above the longest event of a node. */
const LONGEST_LINE = 1 << 20;

/** Yields an event only after its empty line, so never one that was cut. Returns at a line without end. */
export async function* eventsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ServerEvent, void> {
  const decoder = new TextDecoder();
  let rest: Uint8Array = new Uint8Array();
  let event: Partial<ServerEvent> = {};
  for await (const chunk of chunks) {
    if (rest.length > LONGEST_LINE) return;
    const bytes = joined([rest, chunk]);
    rest = bytes.subarray(bytes.lastIndexOf(LINE_FEED) + 1);
    for (const line of decoder.decode(bytes.subarray(0, bytes.length - rest.length)).split(/\r?\n/).slice(0, -1)) {
      if (line.startsWith("event:")) event.type = line.slice("event:".length).trim();
      else if (line.startsWith("data:")) event.data = line.slice("data:".length);
      else if (line === "") {
        if (event.type && event.data) yield { type: event.type, data: event.data };
        event = {};
      }
    }
  }
}
