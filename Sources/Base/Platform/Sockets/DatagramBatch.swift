internal import CLinux
internal import Glibc

/// Room for the datagrams that are taken from a socket at once, and for a reply to each.
public struct DatagramBatch: ~Copyable {
    static let capacity = 64
    /// Bytes of the longest datagram that is taken; what is longer comes cut.
    static let queryLimit = 4_096
    /// Where the reply to a datagram comes from, when the socket has several addresses: IP_PKTINFO or IPV6_PKTINFO.
    fileprivate static let controlLength = 64

    private let datagrams = UnsafeMutablePointer<cl_datagram>.allocate(capacity: Self.capacity)
    private let replies = UnsafeMutablePointer<cl_datagram>.allocate(capacity: Self.capacity)
    private let vectors = UnsafeMutablePointer<iovec>.allocate(capacity: 2 * Self.capacity)
    private let senders = UnsafeMutablePointer<sockaddr_storage>.allocate(capacity: Self.capacity)
    private let controls: UnsafeMutableRawBufferPointer
    private let queries: UnsafeMutableRawBufferPointer
    private let output: UnsafeMutableRawBufferPointer
    private let replyLimit: Int
    private let needsSource: Bool
    private var replyCount = 0
    /// So many datagrams' headers were changed by the last call.
    private var usedCount = Self.capacity

    /// - Parameter replyLimit: bytes of the longest reply.
    public init(for socket: DatagramSocket, replyLimit: Int) {
        self.replyLimit = replyLimit
        needsSource = socket.isWildcard
        controls = .allocate(byteCount: Self.capacity * Self.controlLength, alignment: 16)
        queries = .allocate(byteCount: Self.capacity * Self.queryLimit, alignment: 16)
        output = .allocate(byteCount: Self.capacity * replyLimit, alignment: 16)
        datagrams.initialize(repeating: cl_datagram(), count: Self.capacity)
        replies.initialize(repeating: cl_datagram(), count: Self.capacity)
        senders.initialize(repeating: sockaddr_storage(), count: Self.capacity)
        for index in 0..<Self.capacity {
            vectors[index] = iovec(iov_base: queries.baseAddress.map { $0 + index * Self.queryLimit }, iov_len: 0)
            vectors[Self.capacity + index] = iovec(
                iov_base: output.baseAddress.map { $0 + index * replyLimit }, iov_len: 0)
        }
    }

    deinit {
        datagrams.deallocate()
        replies.deallocate()
        vectors.deallocate()
        senders.deallocate()
        controls.deallocate()
        queries.deallocate()
        output.deallocate()
    }

    /// Waits for a datagram and takes those that are there with it.
    ///
    /// - Returns: how many there are; -1 where the call failed.
    public mutating func receive(from socket: DatagramSocket) -> Int {
        for index in 0..<usedCount {
            vectors[index].iov_len = Self.queryLimit
            datagrams[index].header = header(
                index, vectors + index, control: needsSource ? Self.controlLength : 0,
                sender: socklen_t(MemoryLayout<sockaddr_storage>.size))
        }
        let count = Int(cl_receive_datagrams(socket.rawValue, datagrams, UInt32(Self.capacity)))
        usedCount = max(0, count)
        return count
    }

    /// The bytes of a datagram, until the next call of `receive`.
    public func query(_ index: Int) -> UnsafeRawBufferPointer {
        let start = index * Self.queryLimit
        return UnsafeRawBufferPointer(rebasing: queries[start..<(start + Int(datagrams[index].length))])
    }

    /// The sender of a datagram.
    public func sender(_ index: Int) -> SocketAddress? {
        SocketAddress(senders[index], length: datagrams[index].header.msg_namelen)
    }

    /// Room for the reply to a datagram.
    public func room(_ index: Int) -> UnsafeMutableRawBufferPointer {
        UnsafeMutableRawBufferPointer(rebasing: output[(index * replyLimit)..<((index + 1) * replyLimit)])
    }

    /// Puts so many bytes of a datagram's room on the way to its sender.
    public mutating func reply(to index: Int, _ count: Int) {
        let received = datagrams[index].header
        let vector = vectors + Self.capacity + index
        vector.pointee.iov_len = count
        replies[replyCount].header = header(
            index, vector, control: Int(received.msg_controllen), sender: received.msg_namelen)
        if needsSource { replies[replyCount].header.answerFromDestination() }
        replyCount += 1
    }

    /// Sends the replies. What the socket does not take is dropped: the client asks again.
    public mutating func send(on socket: DatagramSocket) {
        var sent = 0
        while sent < replyCount {
            let count = cl_send_datagrams(socket.rawValue, replies + sent, UInt32(replyCount - sent))
            // The first of them failed, the others need not.
            sent += max(1, Int(count))
        }
        replyCount = 0
    }

    /// The address data for a later reply to a datagram.
    public func returnPath(_ index: Int) -> ReturnPath {
        let header = datagrams[index].header
        let control = UnsafeRawBufferPointer(start: header.msg_control, count: Int(header.msg_controllen))
        return ReturnPath(receiver: senders[index], receiverLength: header.msg_namelen, control: Array(control))
    }

    private func header(_ index: Int, _ vector: UnsafeMutablePointer<iovec>, control: Int, sender: socklen_t) -> msghdr
    {
        msghdr(
            msg_name: senders + index, msg_namelen: sender, msg_iov: vector, msg_iovlen: 1,
            msg_control: control == 0 ? nil : controls.baseAddress.map { $0 + index * Self.controlLength },
            msg_controllen: control, msg_flags: 0)
    }
}

/// Where a reply goes, and which of the host's addresses it comes from.
public struct ReturnPath: Sendable {
    fileprivate var receiver: sockaddr_storage
    fileprivate var receiverLength: socklen_t
    fileprivate var control: [UInt8]

    /// Sends, or drops where the socket is full: the client asks again.
    public func send(_ reply: [UInt8], on socket: DatagramSocket) {
        var (receiver, control, reply) = (receiver, control, reply)
        msghdr.with(&receiver, receiverLength, &reply, &control) { header in
            header.answerFromDestination()
            _ = sendmsg(socket.rawValue, &header, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
        }
    }
}

extension DatagramSocket {
    /// Takes one datagram without waiting; nil if there is none.
    func receive(into buffer: inout [UInt8]) -> (count: Int, sender: SocketAddress, path: ReturnPath)? {
        var (sender, control) = (sockaddr_storage(), [UInt8](repeating: 0, count: DatagramBatch.controlLength))
        var count = -1
        let header = msghdr.with(&sender, socklen_t(MemoryLayout<sockaddr_storage>.size), &buffer, &control) {
            count = recvmsg(rawValue, &$0, Int32(MSG_DONTWAIT))
        }
        guard count >= 0, let address = SocketAddress(sender, length: header.msg_namelen) else { return nil }
        control.removeLast(control.count - Int(header.msg_controllen))
        return (count, address, ReturnPath(receiver: sender, receiverLength: header.msg_namelen, control: control))
    }
}

extension msghdr {
    /// Lends a header that points to these buffers. Only the lengths of the returned header are valid.
    @discardableResult
    fileprivate static func with(
        _ peer: inout sockaddr_storage, _ peerLength: socklen_t, _ bytes: inout [UInt8], _ control: inout [UInt8],
        _ body: (inout msghdr) -> Void
    ) -> msghdr {
        withUnsafeMutablePointer(to: &peer) { peer in
            bytes.withUnsafeMutableBytes { bytes in
                control.withUnsafeMutableBytes { control in
                    var vector = iovec(iov_base: bytes.baseAddress, iov_len: bytes.count)
                    return withUnsafeMutablePointer(to: &vector) { vector in
                        var header = msghdr(
                            msg_name: peer, msg_namelen: peerLength, msg_iov: vector, msg_iovlen: 1,
                            msg_control: control.isEmpty ? nil : control.baseAddress, msg_controllen: control.count,
                            msg_flags: 0)
                        body(&header)
                        return header
                    }
                }
            }
        }
    }

    /// Turns the address that a datagram was sent to, as the kernel reports it, into the one that the reply is sent from. Which
    /// interface it leaves by is for the routes to say, unless the address is of one link only.
    fileprivate mutating func answerFromDestination() {
        guard let part = cl_cmsg_firsthdr(&self), let data = cl_cmsg_data(part) else { return }
        let bytes = UnsafeMutableRawPointer(data)
        switch (part.pointee.cmsg_level, part.pointee.cmsg_type) {
        case (Int32(IPPROTO_IP), IP_PKTINFO):
            // struct in_pktinfo: the interface comes first.
            bytes.storeBytes(of: 0, as: UInt32.self)
        case (Int32(IPPROTO_IPV6), IPV6_PKTINFO):
            // struct in6_pktinfo: the interface comes behind the address.
            let isLinkLocal =
                bytes.load(as: UInt8.self) == 0xFE && bytes.load(fromByteOffset: 1, as: UInt8.self) & 0xC0 == 0x80
            if !isLinkLocal { bytes.storeBytes(of: 0, toByteOffset: 16, as: UInt32.self) }
        default: return
        }
    }
}
