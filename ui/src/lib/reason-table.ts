// The reasons of the ledger, by their names in the API.

export interface ReasonRow {
  title: string;
  sentence: string; // Completes "It did not run because ...".
  awaited: string; // Completes "Waiting for ..."; "{pool}" is the name of the pool.
  advice: string;
  marksJob: boolean;
  mayHaveRun: boolean;
}

// Generated from src/core/state/reasons.cpp. Do not edit it.
// End of the generated table.
