import Model
public import Overlay
public import Platform

/// A node's part in keeping the proxy's floating address: it carries out the leader's orders, and reports. Without a leader it changes
/// nothing.
public actor FloatingHolder {
    private enum Limits {
        /// The announcements after the address has come, one with each report. A single one may be lost.
        static let announcements = 4
        /// The reports between two later announcements. These also restore an address that a network manager has removed.
        static let refresh = 20
        static let command: Duration = .seconds(60)
        /// How long a node that has failed to take the address leaves it to others.
        static let pause: Duration = .seconds(30)
        /// The orders after a release that show that the leader knows of it. The first may answer an earlier report.
        static let confirmations = 2
    }

    private let address: FloatingAddress
    private let loop: EventLoop
    private let log = Logger("floating")
    private var order = FloatingOrder(address: nil, epoch: 0)
    private var listener = Signal()
    private var rounds = 0
    private var ordersSinceRelease = Limits.confirmations
    private var failure: (reason: String, until: Duration, settings: [String?])?
    /// Why the address does not fit this host.
    private var obstacle: String?
    private var command: Task<Void, Never>?

    public init(_ address: FloatingAddress, loop: EventLoop) {
        self.address = address
        self.loop = loop
    }

    /// Whether this host has the address.
    public nonisolated var isHolding: Bool { address.held != nil }

    /// Whether the leader has heard that this host gave up the address. Until then it gives the address to no other node.
    public var isReleaseConfirmed: Bool { ordersSinceRelease >= Limits.confirmations }

    /// Whether the leader expects reports, and answers them.
    private var isStandingBy: Bool { order.address != nil }

    /// Begins a connection to a leader.
    func connect() -> Signal {
        order = FloatingOrder(address: nil, epoch: 0)
        listener = Signal()
        return listener
    }

    /// Reports over one connection, until that ends.
    ///
    /// - Parameter checkAnswers: throws if the leader has been silent for too long.
    func report(
        over connection: any DispatcherConnection, wokenBy changes: Signal,
        checkAnswers: @Sendable () async throws -> Void
    ) async throws {
        var timer: EventLoop.Timer?
        defer { timer?.cancel() }
        changes.wake()
        for await _ in changes.wakes {
            timer?.cancel()
            if let failure, loop.time.monotonic >= failure.until { self.failure = nil }
            let report = FloatingReport(epoch: order.epoch, held: address.held, problem: failure?.reason ?? obstacle)
            guard report.held != nil || report.epoch > 0 || isStandingBy else { continue }
            if isStandingBy { try await checkAnswers() }
            try await connection.send(.floatingAddress(report))
            if isStandingBy { timer = loop.schedule(after: FloatingOrder.reportPeriod) { changes.wake() } }
        }
        throw CancellationError()
    }

    /// Carries out an order. The leader repeats it in answer to each report.
    func take(_ next: FloatingOrder) async {
        let (isNew, wasStandingBy) = (next != order, isStandingBy)
        let wasHolding = isHolding
        ordersSinceRelease = wasHolding ? 0 : ordersSinceRelease + 1
        if let failure, next.address != nil, [next.address?.description, next.command] != failure.settings {
            self.failure = nil
        }
        guard next.epoch > 0 else {
            order = next
            return listener.wake()
        }
        rounds = isNew ? 0 : rounds + 1
        if rounds < Limits.announcements || rounds.isMultiple(of: Limits.refresh) { await apply(next) }
        order = next
        if isNew {
            command?.cancel()
            if isHolding, let program = next.command, let address = next.address { run(program, for: address) }
        }
        if isHolding != wasHolding {
            log.info(isHolding ? "took the floating address" : "gave up the floating address")
        }
        if isHolding != wasHolding || isNew && (isStandingBy || wasStandingBy) { listener.wake() }
    }

    private func apply(_ order: FloatingOrder) async {
        do {
            try await runOnThread(named: "floating") { [address, loop] in
                let isRouted = order.command != nil
                if let wanted = order.address, order.holds {
                    return try address.hold(wanted, isRouted: isRouted, on: loop)
                }
                try address.release()
                if let wanted = order.address { try address.check(wanted, isRouted: isRouted) }
            }
            obstacle = nil
        } catch {
            if order.holds { fail("\(error)", under: order) } else { obstacle = "\(error)" }
        }
    }

    private func run(_ program: String, for address: AddressRange) {
        // The next order cancels it.
        command = Task { [loop, order] in
            let reason: String
            do {
                let output = try await ChildProcess.run(
                    .init(program, ["\(address)"]), timeout: Limits.command, outputLimit: 4096, loop: loop)
                if output.status.isSuccess { return }
                reason = "it exited with \(output.status): \(output.stderrText.trimmed.suffix(200))"
            } catch { reason = "\(error)" }
            if !Task.isCancelled { fail("\(program) failed: \(Terminal.harmless(reason))", under: order) }
        }
    }

    /// Reports the failure for `Limits.pause`, or until the address or the command changes.
    private func fail(_ reason: String, under order: FloatingOrder) {
        log.warning("cannot take the floating address", ["reason": reason])
        failure = (reason, loop.time.monotonic + Limits.pause, [order.address?.description, order.command])
        listener.wake()
    }
}
