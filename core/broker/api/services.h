// Services: what request handlers act on, each part under its own name, so that a handler includes only what it uses.
#pragma once
#include <functional>
#include <string>

namespace kz::broker {

class AclStore;
class AdminManager;
class Broker;
class Controller;
class ControlRequestHandler;
class GroupCoordinator;
class AlterPartitionManager;
class LogDirMoves;
class ProducerIds;
class TokenStore;
class TopicAdmin;
class TransactionCoordinator;
class ZkOffsetStore;

// All of it outlives the last request. A broker that serves has everything; tests leave out what they do not ask for.
struct Services {
  Broker& broker;
  TopicAdmin* topics = nullptr;  // makes topics that clients ask for
  AdminManager* admin = nullptr;
  Controller* controller = nullptr;
  ControlRequestHandler* orders = nullptr;
  GroupCoordinator* groups = nullptr;
  ZkOffsetStore* zk_offsets = nullptr;
  TransactionCoordinator* transactions = nullptr;
  ProducerIds* producer_ids = nullptr;
  AclStore* acls = nullptr;              // null: there is no authorizer
  TokenStore* tokens = nullptr;          // null: there is no delegation.token.secret.key
  AlterPartitionManager* isr = nullptr;  // records who is in sync
  LogDirMoves* moves = nullptr;
  // Whether a host name means something; empty: nobody can say, and it is believed. found may come on any thread.
  std::function<void(const std::string& host, std::move_only_function<void(bool found)> found)> find_host{};
};

}  // namespace kz::broker
