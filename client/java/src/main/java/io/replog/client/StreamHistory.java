package io.replog.client;

import io.replog.client.Retries.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads a stream in pages of a chosen number of appends, backwards or forwards. {@link
 * NamedStream#history} returns it. A node limits the size of a response, so one call may send
 * several requests. The batch of a producer is one append. This class is thread-safe.
 *
 * <p>Each call throws a {@link ProblemException} with status 410 if its offset is of other data or
 * the appends there are gone.
 */
public final class StreamHistory {
  /** A node sends at most this many appends in one response. */
  private static final long MAX_APPENDS = 4000;

  /** The offset before a stream's first append begins so. */
  static final String NO_APPENDS = "0".repeat(16);

  private final Retries retries;
  private final NamedStream stream;

  StreamHistory(Retries retries, NamedStream stream) {
    this.retries = retries;
    this.stream = stream;
  }

  /** Returns the newest appends. */
  public HistoryPage last(int appends) throws ClientException {
    return before(NamedStream.NOW, appends);
  }

  /**
   * Returns the appends that end at an offset, such as the {@link HistoryPage#start} of another
   * page. The page has fewer appends only if the stream has no older ones.
   */
  public HistoryPage before(String offset, int appends) throws ClientException {
    List<HistoryPage> pages = new ArrayList<>();
    stream.run("read", () -> walkBack(offset, appends, pages::add));
    return HistoryPage.join(pages.reversed());
  }

  /**
   * Returns the appends after an offset, such as the {@link HistoryPage#nextOffset} of another
   * page. The page has fewer appends only if the stream has no newer ones.
   */
  public HistoryPage after(String offset, int appends) throws ClientException {
    List<HistoryPage> pages = new ArrayList<>();
    readAfter(offset, appends, pages::add);
    return HistoryPage.join(pages);
  }

  /**
   * Like {@link #before}, for more data than fits into memory. It passes the appends to the
   * consumer in parts, the oldest first. If they need several responses, it downloads them twice.
   */
  public void readBefore(String offset, long appends, Consumer<HistoryPage> each)
      throws ClientException {
    stream.run(
        "read",
        () -> {
          Oldest found = walkBack(offset, appends, page -> {});
          each.accept(found.page);
          if (found.newerAppends > 0) {
            walkOn(found.page.nextOffset(), found.newerAppends, each);
          }
        });
  }

  /** Like {@link #after}, but passes the appends of each response to the consumer. */
  public void readAfter(String offset, long appends, Consumer<HistoryPage> each)
      throws ClientException {
    stream.run("read", () -> walkOn(offset, appends, each));
  }

  private void walkOn(String offset, long appends, Consumer<HistoryPage> each)
      throws ClientException {
    if (appends < 1) {
      throw new IllegalArgumentException("the number of appends must be 1 or more");
    }
    String from = offset;
    for (long missing = appends; missing > 0; ) {
      HistoryPage page = page("offset", from, "limit", missing);
      each.accept(page);
      if (page.upToDate() || page.closed()) {
        return;
      }
      from = page.nextOffset();
      missing -= page.appends().size();
    }
  }

  /** The last page of a walk backwards, and how many appends the walk has seen after that page. */
  private record Oldest(HistoryPage page, long newerAppends) {}

  /** Passes pages to the consumer, the newest first. Only the first one can be empty. */
  private Oldest walkBack(String offset, long appends, Consumer<HistoryPage> each)
      throws ClientException {
    if (appends < 0) {
      throw new IllegalArgumentException("the number of appends must be 0 or more");
    }
    HistoryPage page = page("before", offset, "last", appends);
    each.accept(page);
    long newer = 0;
    while (!page.appends().isEmpty()
        && !page.start().startsWith(NO_APPENDS)
        && newer + page.appends().size() < appends) {
      HistoryPage older;
      try {
        older = page("before", page.start(), "last", appends - newer - page.appends().size());
      } catch (ProblemException e) {
        if (e.status() == 410 && e.problem().facts().containsKey("resumeOffset")) {
          break; // a cap, a cut or retention has taken the older appends during this call
        }
        throw e;
      }
      if (older.appends().isEmpty()) {
        break;
      }
      newer += page.appends().size();
      page = older;
      each.accept(page);
    }
    return new Oldest(page, newer);
  }

  private HistoryPage page(String offsetName, String offset, String countName, long appends)
      throws ClientException {
    String query =
        String.join(
            "&",
            offsetName + "=" + NamedStream.encode(NamedStream.checkOffset(offset)),
            countName + "=" + Math.min(appends, MAX_APPENDS),
            "show=appends");
    return retries.send(
        Kind.READ,
        node -> {
          Response head = NamedStream.request(node, "GET", stream.path() + "?" + query);
          StreamPage body = stream.pageIn(node, head);
          String start = head.header("Replog-Start-Offset");
          if (start.isEmpty()) {
            throw node.badAnswer(head, "the page lacks its start offset");
          }
          HistoryPage page = HistoryPage.parse(node, head, start, body);
          if (page.appends().size() > appends) {
            throw node.badAnswer(head, "the page has more appends than the request allows");
          }
          return page;
        });
  }
}
