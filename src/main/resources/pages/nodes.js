// HTTP requests to the nodes. A load balancer may give each request to another node, so a request names its node,
// and the node that gets it forwards it. During an upgrade, the other modules may come from the previous version.
// All tabs of a browser share six connections to a node, so the page holds none with a stream or a long poll.
import { confirmChange, referrerPolicy } from './confirm.js';
import { admitted, authorization, refused, taken } from './token.js';

let self = null;

export function setSelf(id) {
  self = id;
}

export function isSelf(id) {
  return id === self;
}

/** A failed request: problem details of the API (RFC 9457), or status 0 without a response. */
export class Refused extends Error {
  constructor(status, problem) {
    super(problem.detail ?? problem.title ?? `status ${status}`);
    this.status = status;
    this.problem = problem;
    this.name = (problem.type ?? '').replace('urn:replog:problem:', '') || 'unreachable';
  }
}

const place = (id, path) => (id === null ? path : `nodes/${encodeURIComponent(id)}/${path}`);

function unanswered(failure) {
  if (failure.name === 'AbortError') throw failure;
  throw new Refused(0, { detail: 'the node of this page does not answer' });
}

/**
 * Sends a request and returns the response, whatever its status. Only a response of this page's node
 * shows that the token is valid.
 */
async function answerOf(id, path, options) {
  if (!options.isRead) confirmChange(options.method);
  let answer;
  try {
    answer = await fetch(place(id, path), {
      cache: 'no-store', ...options, headers: { ...options.headers, ...authorization() },
    });
  } catch (failure) {
    unanswered(failure);
  }
  if ((answer.ok || answer.status === 403) && (id === null || isSelf(id))) taken();
  return answer;
}

/** Converts an error response to a Refused. */
async function refusal(id, answer) {
  const type = answer.headers.get('Content-Type') ?? '';
  const text = await answer.text().catch(unanswered);
  const problem = type.includes('json') && text ? JSON.parse(text) : {};
  if (answer.status === 401 && (id === null || isSelf(id))) refused(problem);
  return new Refused(answer.status, problem);
}

/** Sends a request to a node (null: any node). Resolves to {status, headers, body}; rejects with Refused. */
export async function ask(id, path, options = {}) {
  const answer = await answerOf(id, path, options);
  if (!answer.ok) throw await refusal(id, answer);
  const { status, headers } = answer;
  const type = headers.get('Content-Type') ?? '';
  const text = await answer.text().catch(unanswered);
  if (type.startsWith('application/x-ndjson')) {
    return { status, headers, body: text.split('\n').filter(Boolean).map((line) => JSON.parse(line)) };
  }
  return { status, headers, body: type.includes('json') && text ? JSON.parse(text) : {} };
}

/** Reads from any node. Resolves to {headers, bytes}; rejects with Refused. */
export async function askForBytes(path, options = {}) {
  const answer = await answerOf(null, path, { ...options, isRead: true });
  if (!answer.ok) throw await refusal(null, answer);
  return { headers: answer.headers, bytes: new Uint8Array(await answer.arrayBuffer().catch(unanswered)) };
}

/** The attributes of a link to a node's dashboard, in the same mode as this page. */
export const linkTo = (node) => ({ href: `${node.url}/${location.search}`, referrerpolicy: referrerPolicy() });

export const json = (method, body) => ({
  method,
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify(body),
});

export const pause = (millis) => new Promise((done) => setTimeout(done, millis));

/** Waits until the page is visible and has a token if the node requires one. Call it before polling. */
export async function seen() {
  while (document.hidden) {
    await new Promise((done) => document.addEventListener('visibilitychange', done, { once: true }));
  }
  await admitted();
}
