import APIClient
import HTTP
import Model
import Platform

/// Shows what nodes, services and tasks use, or the processes of one container.
enum Top: Command {
    /// Between two looks: agents measure every 10 s.
    private static let interval: Duration = .seconds(2)
    /// Lines of the screen that are not rows: the headline, the headings and one that stays free.
    private static let otherLines = 3

    static let syntax = Syntax(
        path: ["top"],
        summary:
            "Show the CPU and memory use of nodes, services and tasks, the requests of routes, or the processes of a container",
        positionals: [
            .init("CONTAINER", "Container name or ID, or a task such as web.1, to list its processes", .optional)
        ],
        options: [
            .value("of", "WHAT", "What to show first: nodes (default), services, tasks or routes"),
            .value("sort", "FIELD", "Order: cpu (default), memory or name"),
            .flag("once", "Print the metrics once, also on a terminal"),
        ], trailing: "PS-OPTIONS", passesOn: true,
        notes: [
            "Keys: n, s, t and r show nodes, services, tasks and routes; c, m and a sort by CPU, memory and "
                + "name; q quits. Routes are sorted by their requests or by name. Agents measure every 10 seconds. "
                + "'clusterctl stats' shows single containers every second."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.positionals.isEmpty else { return try await ContainerTop.run(arguments, in: session) }
        var view = TopView()
        if let word = try arguments.choice("of", of: TopView.Subject.allCases.map(\.rawValue)) {
            view.subject = TopView.Subject(rawValue: word) ?? view.subject
        }
        if let word = try arguments.choice("sort", of: TopView.Order.allCases.map(\.rawValue)) {
            view.order = TopView.Order(rawValue: word) ?? view.order
        }
        guard case .table = session.format, !arguments.flag("once"), session.console.width != nil,
            session.input.isTerminal
        else { return try session.show(view.listing(try await rows(view, limit: nil, session))) }
        try await draw(view, session)
    }

    private static func rows(_ view: TopView, limit: Int?, _ session: Session) async throws -> [Fetched<UsageRow>] {
        try await session.engine.fetch(
            [Fetched<UsageRow>].self, ["cluster", "usage"],
            query: [
                ("of", view.subject.rawValue), ("sort", view.sortField), ("limit", limit.map { "\($0)" }),
            ].filter { $0.1 != nil })
    }

    private enum Event {
        case tick(ContinuousClock.Instant)
        case key(UInt8)
    }

    private static func draw(_ first: TopView, _ session: Session) async throws {
        let (events, feed) = AsyncStream.makeStream(of: Event.self, bufferingPolicy: .bufferingNewest(64))
        let pieces = session.input.pieces
        // Both end with this command.
        let keys = Task {
            for try await piece in pieces { for byte in piece { feed.yield(.key(byte)) } }
            feed.finish()
        }
        // The same.
        let ticks = Task {
            while true {
                feed.yield(.tick(.now))
                try await Task.sleep(for: interval)
            }
        }
        _ = Terminal.enterRaw()
        // Another screen (xterm, "alternate screen buffer") without a cursor, so that the former one is back afterwards.
        session.console.write("\u{1b}[?1049h\u{1b}[?25l")
        defer {
            session.console.write("\u{1b}[?25h\u{1b}[?1049l")
            Terminal.leaveRaw()
            keys.cancel()
            ticks.cancel()
        }
        var view = first
        var drawn: ContinuousClock.Instant?
        for await event in events {
            // Answers that take long must not keep a key waiting.
            if case .tick(let time) = event, let drawn, time < drawn { continue }
            if case .key(let byte) = event {
                switch view.press(byte) {
                case .nothing: continue
                case .end: return
                case .redraw: break
                }
            }
            let size = session.input.size() ?? (24, Terminal.standardWidth)
            let room = max(1, size.rows - otherLines)
            let text: String
            do {
                let table = view.listing(try await rows(view, limit: room, session))
                text = try table.text(.table, width: size.columns)
            } catch {
                text = Terminal.harmlessLines("\(error)") + "\n"
            }
            session.console.write(view.screen(text, columns: size.columns))
            drawn = .now
        }
    }
}
