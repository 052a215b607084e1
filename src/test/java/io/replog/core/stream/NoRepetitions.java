package io.replog.core.stream;

/** The memory of a master that has seen no write before. */
final class NoRepetitions implements Repetitions {
  @Override
  public Finding find(StreamRow row, Producer producer, StreamBody body) {
    return new Unseen(null);
  }

  @Override
  public Call.Fate find(String name, Call call) {
    return Call.Fate.NEW;
  }
}
