import CLinux
import Glibc
public import Platform

/// Wakes a signal when the host gains or loses an IPv4 address, for as long as this object lives.
public final class AddressWatch: Sendable {
    private let watch: EventLoop.Watch

    public init(on loop: EventLoop, waking signal: Signal) throws {
        let socket = try NetlinkSocket(family: NETLINK_ROUTE)
        try socket.join(RTNLGRP_IPV4_IFADDR.rawValue)
        // Edge-triggered, so that an error which stays costs nothing.
        watch = try loop.watch(socket.number, for: [.readable, .edgeTriggered]) { _ in
            // The first pass ends early if the kernel reports that it has dropped messages.
            for _ in 0..<2 { while (try? socket.receiveWithoutWaiting()) != nil {} }
            signal.wake()
        }
    }

    deinit { watch.cancel() }
}
