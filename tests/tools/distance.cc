// Holds every packet of netfilter queue 0 for a fixed time, and keeps their order. distance.sh builds and starts it.
// The program continues in the background as soon as the queue is ready.
// usage: distance MICROSECONDS
#include <arpa/inet.h>
#include <libnetfilter_queue/libnetfilter_queue.h>
#include <linux/netfilter.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <optional>

namespace {

using Clock = std::chrono::steady_clock;

struct HeldPacket {
  uint32_t id;
  Clock::time_point due;
};

struct DelayQueue {
  std::chrono::microseconds delay;
  std::deque<HeldPacket> held;
};

int hold(nfq_q_handle*, nfgenmsg*, nfq_data* packet, void* context) {
  auto& packets = *static_cast<DelayQueue*>(context);
  packets.held.push_back({ntohl(nfq_get_msg_packet_hdr(packet)->packet_id), Clock::now() + packets.delay});
  return 0;
}

// Returns when a packet has arrived, or when the oldest one is due.
void wait_for_work(int socket, const DelayQueue& packets) {
  pollfd readable{socket, POLLIN, 0};
  timespec timeout{};
  if (!packets.held.empty()) {
    const std::chrono::nanoseconds left = std::max(packets.held.front().due - Clock::now(), Clock::duration{});
    timeout = {left.count() / 1'000'000'000, left.count() % 1'000'000'000};
  }
  ppoll(&readable, 1, packets.held.empty() ? nullptr : &timeout, nullptr);
}

// One verdict releases all packets up to its id.
void release_due(nfq_q_handle* queue, DelayQueue& packets) {
  std::optional<uint32_t> last;
  for (const auto now = Clock::now(); !packets.held.empty() && packets.held.front().due <= now;) {
    last = packets.held.front().id;
    packets.held.pop_front();
  }
  if (last) nfq_set_verdict_batch(queue, *last, NF_ACCEPT);
}

int fail(const char* step) {
  std::perror(step);
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fputs("usage: distance MICROSECONDS\n", stderr);
    return 2;
  }
  DelayQueue packets{std::chrono::microseconds(std::atol(argv[1])), {}};
  nfq_handle* const netlink = nfq_open();
  nfq_q_handle* const queue = netlink ? nfq_create_queue(netlink, 0, hold, &packets) : nullptr;
  if (!queue) return fail("distance: cannot create the netfilter queue (kernel module nfnetlink_queue)");

  // Only the packets' ids are copied, and large segments stay whole, so the delay costs little CPU time.
  // The kernel would drop the packets that do not fit in the queue or in the socket's buffer.
  constexpr uint32_t kPacketsMax = 1 << 20, kBufferBytes = 64 << 20;
  if (nfq_set_mode(queue, NFQNL_COPY_META, 0) < 0 || nfq_set_queue_flags(queue, NFQA_CFG_F_GSO, NFQA_CFG_F_GSO) < 0 ||
      nfq_set_queue_maxlen(queue, kPacketsMax) < 0) {
    return fail("distance: cannot configure the netfilter queue");
  }
  nfnl_rcvbufsiz(nfq_nfnlh(netlink), kBufferBytes);
  if (daemon(1, 0) != 0) return fail("distance: cannot continue in the background");
  prctl(PR_SET_TIMERSLACK, 1);

  const int socket = nfq_fd(netlink);
  for (char buffer[8192];;) {
    wait_for_work(socket, packets);
    for (ssize_t bytes; (bytes = recv(socket, buffer, sizeof buffer, MSG_DONTWAIT)) > 0;) {
      nfq_handle_packet(netlink, buffer, static_cast<int>(bytes));
    }
    release_due(queue, packets);
  }
}
