// @ts-check
// One worker of a pool. The workers share all rooms, and answer the messages that mention @bot.

/**
 * @param {import("./replog.js").Cluster} cluster
 * @param {string} author
 */
export async function runBot(cluster, author) {
  for (;;) {
    const claim = await cluster.call("/claims/bots?prefix=rooms/&wait=20000", { method: "POST" });
    if (claim.status === 204) continue;
    /** @type {import("./replog.js").Page} */
    const page = JSON.parse(claim.text);
    if (page.status !== 200) {
      console.error(`${author} cannot read ${page.name}: ${page.detail}`);
      continue;
    }
    for (const question of /** @type {import("./replog.js").Message[]} */ (page.messages)) {
      if (!/@bot\b/i.test(question.text)) continue;
      // After a takeover, both bots may get this page. Their answers have the same id, so the room stores one.
      const id = `answer-${question.id}`;
      await cluster.append(page.name, id, { id, author, text: `${question.author} rolls a ${1 + Math.floor(Math.random() * 6)}` });
    }
    const finish = { method: "PUT", headers: { "Content-Type": "text/plain", "If-Match": page.from }, body: page.next };
    await cluster.call(`/readers/bots/${page.name}`, finish, 412); // 412: the other bot was first
  }
}
