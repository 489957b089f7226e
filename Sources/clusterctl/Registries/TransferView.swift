import APIClient
import HTTP
import Platform

/// Shows how far a pull or push is: on a terminal each layer that moves and a line for all; elsewhere what is new.
struct TransferView {
    private enum Limits {
        /// Lines for layers, so that all fits on a terminal.
        static let layers = 8
    }

    private struct Layer {
        var id: String
        var status: String
        var current: Int64 = 0
        var total: Int64 = 0
        var isDone: Bool { TransferView.ends.contains { status.hasPrefix($0) } }
    }

    private static let ends = ["Pull complete", "Already exists", "Pushed", "Layer already exists", "Mounted from"]

    private var layers: [Layer] = []

    /// Prints an answer's lines as they come.
    ///
    /// - Parameter console: nil to show nothing.
    /// - Throws: `Failure` with the daemon's error.
    static func show(_ response: HTTPResponse, on console: Console?) async throws {
        var (reader, view) = (ProgressMessages(), TransferView())
        let progress = console?.progress()
        defer { progress?.clear() }
        for try await piece in response.body {
            for message in try reader.messages(piece) {
                if view.take(message) { continue }
                guard let console, let text = message["status"]?.text else { continue }
                if console.isInteractive { progress?.clear() }
                console.line(Terminal.harmless(text))
            }
            progress?.show(view.lines(isInteractive: console?.isInteractive ?? false))
        }
        _ = try reader.finish()
    }

    /// Takes in what a line says of a layer; false if it is about something else.
    mutating func take(_ message: JSONValue) -> Bool {
        guard let id = message["id"]?.text, let status = message["status"]?.text, !status.hasPrefix("Pulling from")
        else {
            return message["status"] == nil
        }
        let place = layers.firstIndex { $0.id == id } ?? layers.count
        if place == layers.count { layers.append(Layer(id: id, status: status)) }
        layers[place].status = status
        if let total = message["progressDetail"]?["total"]?.integer {
            layers[place].total = total
            layers[place].current = message["progressDetail"]?["current"]?.integer ?? 0
        } else if layers[place].isDone {
            layers[place].current = layers[place].total
        }
        return true
    }

    func lines(isInteractive: Bool) -> [String] {
        guard !layers.isEmpty else { return [] }
        let done = layers.count(where: \.isDone)
        guard isInteractive else { return ["\(done) of \(layers.count) layers"] }
        let moving = layers.filter { !$0.isDone && $0.total > 0 }.prefix(Limits.layers).map { layer in
            "\(layer.id)  \(layer.status) \(ByteSize.decimal(layer.current)) of \(ByteSize.decimal(layer.total))"
        }
        let bytes = layers.reduce(0) { $0 + $1.current }
        return moving + ["\(done) of \(layers.count) layers, \(ByteSize.decimal(bytes))"]
    }
}
