// Names of the metadata that our nodes add to calls and answers. Others ignore all of it.
#pragma once

namespace dkron::rpc {

// Of calls.
inline constexpr const char* kAuthorizationKey = "authorization";
inline constexpr const char* kTokenKey = "x-dkron-token";
inline constexpr const char* kNodeKey =
    "x-dkron-node-bin";  // Name of the caller; of the answerer too.
inline constexpr const char* kForwardedKey = "x-dkron-forwarded";                     // "1"
inline constexpr const char* kForceKey = "x-dkron-force";                             // "true"
inline constexpr const char* kWaitKey = "x-dkron-wait";                               // "true"
inline constexpr const char* kRespectConcurrencyKey = "x-dkron-respect-concurrency";  // A boolean.
inline constexpr const char* kRefuseDuplicateKey = "x-dkron-refuse-duplicate";        // "true"
inline constexpr const char* kRestoreKey = "x-dkron-restore";                         // "true"
inline constexpr const char* kOnlyIfKey = "x-dkron-only-if";         // See write_options.h.
inline constexpr const char* kRepeatableKey = "x-dkron-repeatable";  // The same.
inline constexpr const char* kByKey = "x-dkron-by-bin";              // Who asks for a change.
inline constexpr const char* kProofKey = "x-dkron-proof-bin";        // See auth::Principal.

// Behind answers of servers: the log index up to which the log was applied there.
inline constexpr const char* kAppliedKey = "x-dkron-applied";

// Behind failed answers: our error's code as a word (to_string), and its text when the status
// carries the original's instead.
inline constexpr const char* kCodeKey = "x-dkron-code";
inline constexpr const char* kDetailKey = "x-dkron-detail";  // The name of its ErrorDetail.
inline constexpr const char* kTextKey = "x-dkron-text-bin";

}  // namespace dkron::rpc
