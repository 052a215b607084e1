package io.replog.cli.scenario;

import io.replog.cli.terminal.JsonText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Result of a scenario, which {@link ScenarioRunner#run} returns.
 *
 * @param passed whether all steps passed
 * @param results results of the executed steps
 */
public record ScenarioResult(Scenario scenario, boolean passed, List<StepResult> results) {
  /** Returns the number of steps that had an expectation and met it. */
  long count() {
    return results.stream().filter(one -> one.checked() && one.passed()).count();
  }

  /** Returns the JSON object that the help of {@link ScenarioCommand} describes. */
  public String json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("scenario", scenario.source());
    json.put("title", scenario.title());
    json.put("verdict", passed ? "PASSED" : "FAILED");
    json.put("held", count());
    json.put("steps", results.stream().map(StepResult::json).toList());
    return JsonText.of(json);
  }
}
