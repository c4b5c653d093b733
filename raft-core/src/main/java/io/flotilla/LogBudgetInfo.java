package io.flotilla;

/**
 * A host's log budget and its use. The figures are estimates. They are refreshed every 5 s plus 1 s per thousand
 * groups, and more often near the budget.
 *
 * @param budgetBytes the budget in effect; see {@link io.flotilla.config.EngineConfig#logBudgetBytes}
 * @param usedBytes the applied entries that count against it. The host begins to free them at half of the budget
 * @param pinnedBytes the part of {@code usedBytes} that members need after their snapshot transfers
 */
public record LogBudgetInfo(long budgetBytes, long usedBytes, long pinnedBytes) {}
