package io.flotilla.example.kv.api;

import java.util.List;

/**
 * The result of a transaction.
 *
 * @param succeeded whether all comparisons held
 * @param results one for each operation of the branch that ran
 */
public record TxnResult(boolean succeeded, List<OpResult> results) {}
