package io.replog.observability;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Passes one warning of Netty and of Micronaut's Netty handlers in each second. Anybody can cause
 * such a warning with each connection, and could fill the disk with them. Thread-safe.
 */
public final class NettyWarningLimit extends Filter<ILoggingEvent> {
  private long lastSecond = -1;

  @Override
  public FilterReply decide(ILoggingEvent event) {
    boolean isLimited =
        event.getLevel() == Level.WARN
            && (event.getLoggerName().startsWith("io.netty.")
                || event.getLoggerName().startsWith("io.micronaut.http.server.netty.handler."));
    return !isLimited || isFirstIn(event.getTimeStamp() / 1000)
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  private synchronized boolean isFirstIn(long second) {
    boolean isFirst = second != lastSecond;
    lastSecond = second;
    return isFirst;
  }
}
