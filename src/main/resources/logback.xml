<configuration>
  <!-- Standard output belongs to the commands' results. One line per event, stack traces included. -->
  <appender name="STDERR" class="io.replog.observability.StandardErrorAppender">
    <filter class="io.replog.observability.NettyWarningLimit"/>
    <encoder class="io.replog.observability.LogLines">
      <!-- The lookbehinds keep the time linear in a run of spaces, which a client may have sent. -->
      <pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSSXXX",UTC} %-5level [%thread] %logger{0} %replace(%msg){'(?&lt;![ \t])[ \t]*+\R\s*+',' | '}%replace(%replace(%ex){'(?&lt;!\s)\s++$',''}){'^(?=.)|(?&lt;![ \t])[ \t]*+\R\s*+',' | '}%nopex%n</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <!-- Warns for each client that closes its connection without reading. Anybody could fill the log. -->
  <logger name="io.netty.handler.ssl.SslHandler" level="ERROR"/>
  <!-- Warns if the machine has no hardware address. Netty then uses random connection ids. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="io.micronaut" level="WARN"/>
  <!-- Warns that the Kubernetes module was compiled for Micronaut 4. -->
  <logger name="io.micronaut.aop.chain.LegacyGeneratedCode" level="ERROR"/>
  <logger name="io.kubernetes.client" level="WARN"/>
  <!-- Logs an error each time that a node stops. -->
  <logger name="io.kubernetes.client.informer.cache.Controller" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
