// Another site can ask for a double click, and put a button of this page under the second click
// (clickjacking without a frame). So the user must type a word before such a page changes anything.
import { option, setOption } from './dom.js';

/** The node adds this option to a link of another site. Links to the node's pages pass it on. */
const LINKED = 'linked';
const QUESTION = 'Another site may have opened this page. Type "yes" to let the page change the cluster.';

function setLinked(isLinked) {
  setOption(LINKED, isLinked ? '1' : null);
  document.querySelector('nav a').search = isLinked ? `${LINKED}=1` : '';
}

// The node cannot see that a site went back in the history. Nor does a browser send Sec-Fetch-Site
// to an address that is neither https nor loopback.
const isFromHistory = performance.getEntriesByType('navigation')[0]?.type === 'back_forward';
if (option(LINKED) !== null || isFromHistory || !isSecureContext) setLinked(true);
addEventListener('pageshow', (event) => event.persisted && setLinked(true));

/** Returns if the page may send a request with this method. Throws if the user does not confirm. */
export function confirmChange(method = 'GET') {
  if (method === 'GET' || option(LINKED) === null) return;
  if (prompt(QUESTION)?.trim().toLowerCase() !== 'yes') throw new Error('you did not confirm the change');
  setLinked(false);
}
