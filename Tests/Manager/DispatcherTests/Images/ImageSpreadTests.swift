import Model
import Platform
import Testing

@testable import Dispatcher
@testable import Planning

/// Simulates a deployment that needs an image of 500 MB on every node, when one node has it.
@Suite struct ImageSpreadTests {
    /// One history: all links are equally fast, and a node's transfers share its link in each direction.
    private struct Spread {
        struct Transfer {
            var node: Int
            var source: Int
            var left: Double
        }

        static let layers = 20
        static let layerMegabytes = 25.0
        /// 1 Gbit/s.
        static let megabytesPerSecond = 125.0
        /// Layers that one node asks for at a time.
        static let downloads = 3

        let count: Int
        var exchange: ImageExchange
        var transfers: [UInt64: Transfer] = [:]
        var missing: [[Int]]
        var waiting: [UInt64: Int] = [:]
        var requests: UInt64 = 0
        var sent: [Double]
        var seconds = 0.0

        init(nodes count: Int, uploads: Int) {
            self.count = count
            exchange = ImageExchange(uploadLimit: uploads)
            sent = Array(repeating: 0, count: count)
            missing = Array(repeating: Array(0..<Self.layers), count: count)
            missing[0] = []
            let image = HeldImage(
                digest: "i", id: "id", names: ["app:1"], size: 500_000_000, storedAt: Timestamp(seconds: 1))
            _ = exchange.apply(ImageReport(isWhole: true, images: [image]), from: "0")
            for _ in 0..<Self.downloads { for node in 1..<count { ask(node) } }
        }

        mutating func ask(_ node: Int) {
            guard !missing[node].isEmpty else { return }
            let layer = missing[node].removeFirst()
            requests += 1
            waiting[requests] = node
            take(exchange.ask(.init(id: requests, nodeID: "\(node)", image: "i", blob: "\(layer)")))
        }

        mutating func take(_ answers: [ImageExchange.Answer]) {
            for answer in answers {
                guard let node = waiting.removeValue(forKey: answer.id), let source = answer.source.flatMap({ Int($0) })
                else { continue }
                transfers[answer.id] = Transfer(node: node, source: source, left: Self.layerMegabytes)
            }
        }

        /// Goes on to the next end of a transfer.
        mutating func step() {
            var (up, down) = ([Int: Double](), [Int: Double]())
            for transfer in transfers.values {
                up[transfer.source, default: 0] += 1
                down[transfer.node, default: 0] += 1
            }
            let rates = transfers.mapValues { transfer in
                Self.megabytesPerSecond / max(up[transfer.source] ?? 1, down[transfer.node] ?? 1)
            }
            let pause = transfers.map { $0.value.left / (rates[$0.key] ?? 1) }.min() ?? 0
            seconds += pause
            for (id, rate) in rates {
                transfers[id]?.left -= rate * pause
                sent[transfers[id]?.source ?? 0] += rate * pause
            }
            for (id, transfer) in transfers.sorted(by: { $0.key < $1.key }) where transfer.left < 0.001 {
                transfers[id] = nil
                take(exchange.end(id, isComplete: true))
                ask(transfer.node)
            }
        }
    }

    /// One node after the other would take 4,000 s, and the first one would send 500 GB.
    @Test func aThousandNodesGetAnImageWithoutLoadingOne() {
        var spread = Spread(nodes: 1000, uploads: 2)
        while !spread.transfers.isEmpty { spread.step() }
        #expect(spread.missing.allSatisfy(\.isEmpty) && spread.waiting.isEmpty)
        let most = spread.sent.max() ?? 0
        print("1,000 nodes have 500 MB after \(spread.seconds) s; one node sent \(most) MB at most")
        // One copy takes 4 s.
        #expect(spread.seconds < 20)
        #expect(most < 4 * 500)
    }
}
