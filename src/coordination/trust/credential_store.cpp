#include "coordination/trust/credential_store.h"

#include "domain/config/config.h"
#include "domain/secrets/keyring.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::trust {
namespace {

using Files = config::ManagedCredentials;

constexpr const char* kStateFile = "state";
constexpr std::uint32_t kCredentialsFormat = 1;

Result<secrets::Keyring> read_keyring(const Path& file) {
  return read_file(file, secrets::Keyring::kFileLimitBytes).and_then(secrets::Keyring::parse);
}

Result<void> write_if_changed(const Path& file, const std::string& text) {
  if (read_file(file, kCredentialFileLimitBytes).value_or("") == text) return {};
  return write_file_durably(file, text);
}

// Not synced, which could delay the Raft log on the same disk. A start writes these files again.
Result<void> write_derived(const Path& file, const std::string& text) {
  if (read_file(file, kCredentialFileLimitBytes).value_or("") == text) return {};
  return write_file(file, text, 0644);
}

// A file that cannot be examined must not be taken for a missing one.
bool may_exist(const Path& file) {
  std::error_code error;
  return std::filesystem::exists(file, error) || error;
}

}  // namespace

CredentialStore::CredentialStore(Path directory, const Path& secrets_key_file)
    : directory_(std::move(directory)) {
  std::error_code error;
  if (std::filesystem::weakly_canonical(secrets_key_file, error) !=
      std::filesystem::weakly_canonical(directory_ / Files::kSecretsKeyFile, error))
    external_key_ = secrets_key_file;
}

bool CredentialStore::has_joined() const {
  return may_exist(directory_ / kStateFile);
}

Result<store::NodeCredentials> CredentialStore::read_state() const {
  const Path file = directory_ / kStateFile;
  DK_ASSIGN(const std::string bytes, read_file(file, kCredentialFileLimitBytes));
  store::NodeCredentials state;
  if (state.ParseFromString(bytes) && state.format() > kCredentialsFormat)
    return fail(ErrorCode::Unsupported, file.string() + " was written by a later release");
  if (!state.ParseFromString(bytes) || state.keys().keys().empty())
    return fail(ErrorCode::Corrupt,
                file.string() + " is damaged; delete it, and join with a new token");
  return state;
}

Result<void> CredentialStore::decrypt(KeySet* keys) const {
  const Path own_key = directory_ / Files::kSecretsKeyFile;
  const auto own = read_keyring(own_key).value_or(secrets::Keyring());
  const auto external = read_keyring(external_key_).value_or(secrets::Keyring());
  for (Key& key : *keys->mutable_keys()) {
    if (key.secret().empty()) continue;
    store::SealedValue sealed;
    sealed.ParseFromString(key.secret());
    auto plain = (own.has_id(sealed.key_id()) ? own : external).open(key.id(), sealed);
    if (!plain) {
      return invalid("cannot decrypt " + (directory_ / kStateFile).string() +
                     " with secrets-key-file or " + own_key.string() + ": " +
                     plain.error().message);
    }
    key.set_secret(std::move(*plain));
  }
  return {};
}

Result<Credentials> CredentialStore::load() const {
  Credentials credentials;
  store::NodeCredentials& state = credentials.state;
  DK_ASSIGN(credentials.private_key,
            read_file(directory_ / Files::kKeyFile, kCredentialFileLimitBytes));
  if (has_joined()) {
    DK_ASSIGN(state, read_state());
  } else {
    DK_ASSIGN(*state.mutable_certificate(), net::self_sign(credentials.private_key));
  }
  if (holds_keys(state.identity())) DK_TRY(decrypt(state.mutable_keys()));
  DK_ASSIGN(const auto info, net::inspect_certificate(state.certificate()));
  credentials.fingerprint = info.key_fingerprint;
  return credentials;
}

Result<void> CredentialStore::save(store::NodeCredentials state) const {
  if (holds_keys(state.identity())) {
    // The key file is written first. It keeps the keys that the previous state needs.
    const Path file = has_external_key() ? external_key_ : directory_ / Files::kSecretsKeyFile;
    if (!has_external_key()) DK_TRY(write_if_changed(file, secrets_keys_text(state.keys())));
    DK_ASSIGN(const auto keyring, read_keyring(file));
    for (Key& key : *state.mutable_keys()->mutable_keys()) {
      if (!key.secret().empty())
        key.set_secret(keyring.seal(key.id(), key.secret()).SerializeAsString());
    }
  }
  state.set_format(kCredentialsFormat);
  return write_file_durably(directory_ / kStateFile, state.SerializeAsString());
}

Result<Credentials> CredentialStore::update(const Change& change) const {
  DK_TRY(make_directories(directory_));
  const auto lock = lock_file(directory_ / "LOCK", seconds(10));
  if (!lock) return fail(ErrorCode::Io, lock.error().message);
  const Path key_file = directory_ / Files::kKeyFile;
  if (!has_joined() && !may_exist(key_file)) {
    DK_ASSIGN(const std::string key, net::create_private_key());
    DK_TRY(write_file_durably(key_file, key));
  }
  DK_ASSIGN(Credentials credentials, load());
  const store::NodeCredentials& state = credentials.state;
  const std::string before = state.SerializeAsString();
  DK_TRY(change(&credentials));
  if (!credentials.has_joined()) return credentials;
  DK_TRY(write_if_changed(key_file, credentials.private_key));
  if (state.SerializeAsString() != before) DK_TRY(save(state));
  DK_TRY(write_derived(directory_ / Files::kTrustedFile, trusted_text(state.keys())));
  DK_TRY(write_derived(directory_ / Files::kRevokedFile, revoked_text(state.keys())));
  DK_TRY(write_derived(directory_ / Files::kCertificateFile, state.certificate()));
  return credentials;
}

Result<void> CredentialStore::forget() const {
  for (const char* name : {kStateFile, Files::kKeyFile, Files::kSecretsKeyFile}) {
    std::error_code error;
    std::filesystem::remove(directory_ / name, error);
    if (error) return fail_errno((directory_ / name).string(), error.value());
  }
  return {};
}

}  // namespace dkron::trust
