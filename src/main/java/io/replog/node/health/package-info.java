/**
 * Answers whether a node can work. {@link io.replog.node.health.Diagnosis} and {@link
 * io.replog.node.health.Succession} have the pure rules, and {@link io.replog.node.health.Health}
 * keeps their results for takeovers, handovers, forecasts and views. {@link
 * io.replog.node.health.MasterReadiness} says whether a master may get requests.
 */
@NullMarked
package io.replog.node.health;

import org.jspecify.annotations.NullMarked;
