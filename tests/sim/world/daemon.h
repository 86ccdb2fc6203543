// Daemon: what a server of the world has beyond a SimServer. It records outages, keeps incidents,
// delivers them to the history's receiver, and serves the REST API.
#pragma once

#include <functional>
#include <memory>

#include "coordination/cluster/outages/outage_watch.h"
#include "roles/leader/incidents/incident_watch.h"
#include "roles/leader/notifications/courier.h"
#include "roles/leader/notifications/router_source.h"
#include "world/rest_api.h"
#include "world/stage.h"

namespace dkron::sim::world {

class Daemon final : public SimServer::Extension, private leader::Transport {
 public:
  Daemon(Stage& stage, SimServer& server, History& history);

  RestApi& api();

 private:
  void on_applied(const state::Change& change) override;
  cluster::OutageWatch::Services outage_services();
  void offer_outage(const store::ReportOutageCommand& report,
                    const cluster::OutageWatch::OnAnswer& done);

  bool has_destinations() const override { return router_.get()->has_destinations(); }
  Duration digest_window() const override { return Duration(0); }
  Router router() const override;
  void send(const leader::OutgoingMessage& message,
            std::function<void(leader::DeliveryResult)> done) override;

  Stage& stage_;
  SimServer& server_;
  History& history_;
  cluster::OutageWatch outages_;
  const secrets::Keyring keys_;
  leader::RouterSource router_;
  leader::IncidentWatch incidents_;
  leader::Courier courier_;
  std::unique_ptr<RestApi> api_;  // Most servers never get a request.
};

}  // namespace dkron::sim::world
