// Source: sock_diag(7).
#include "net/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstring>

#include "net/socket.h"

namespace kz::net {
namespace {

// Copies the IP address and the port, in network byte order.
void copy_socket_end(const Address& address, __be32 (&ip)[4], __be16& port) {
  port = htons(address.port());
  if (address.storage.ss_family == AF_INET) {
    std::memcpy(ip, &reinterpret_cast<const sockaddr_in*>(&address.storage)->sin_addr, sizeof(in_addr));
  } else {
    std::memcpy(ip, &reinterpret_cast<const sockaddr_in6*>(&address.storage)->sin6_addr, sizeof(in6_addr));
  }
}

}  // namespace

std::optional<uid_t> peer_user(int fd) {
  Address own{.size = sizeof(sockaddr_storage)}, peer = own;
  if (::getsockname(fd, own.get(), &own.size) != 0 || ::getpeername(fd, peer.get(), &peer.size) != 0) return {};

  struct {
    nlmsghdr header;
    inet_diag_req_v2 query;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.query.sdiag_family = static_cast<__u8>(peer.storage.ss_family);
  request.query.sdiag_protocol = IPPROTO_TCP;
  request.query.idiag_states = ~0U;
  inet_diag_sockid& id = request.query.id;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  copy_socket_end(peer, id.idiag_src, id.idiag_sport);
  copy_socket_end(own, id.idiag_dst, id.idiag_dport);

  // The kernel responds within send(). recv() discards the attributes after the message.
  struct {
    nlmsghdr header;
    inet_diag_msg found;
  } response{};
  const FileDescriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  sockaddr_nl sender{};
  socklen_t sender_bytes = sizeof sender;
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) != ssize_t{sizeof request} ||
      ::recvfrom(kernel.get(), &response, sizeof response, 0, reinterpret_cast<sockaddr*>(&sender), &sender_bytes) !=
          ssize_t{sizeof response} ||
      sender.nl_pid != 0 || response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    return {};
  }

  // A closed socket has no inode, and is reported as root's. Without the connection, the kernel may find a listener.
  if (response.found.idiag_inode == 0 || response.found.idiag_state == TCP_LISTEN) return {};
  return response.found.idiag_uid;
}

}  // namespace kz::net
