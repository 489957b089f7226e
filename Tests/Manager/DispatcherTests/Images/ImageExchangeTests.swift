import Model
import Platform
import Testing

@testable import Dispatcher

@Suite struct ImageExchangeTests {
    private typealias Request = ImageExchange.Request
    private typealias Answer = ImageExchange.Answer

    private static func report(_ digests: String...) -> ImageReport {
        ImageReport(isWhole: true, images: digests.map { image($0) })
    }

    private static func image(_ digest: String, _ name: String = "app:1", at seconds: Int64 = 1) -> HeldImage {
        HeldImage(digest: digest, id: "id of \(digest)", names: [name], size: 1, storedAt: Timestamp(seconds: seconds))
    }

    @Test func aNodeThatReceivedABlobIsAskedForItNext() {
        var exchange = ImageExchange(uploadLimit: 1)
        #expect(exchange.apply(Self.report("i"), from: "a") == [])
        #expect(exchange.ask(Request(id: 1, nodeID: "b", image: "i", blob: "x")) == [Answer(id: 1, source: "a")])
        #expect(exchange.ask(Request(id: 2, nodeID: "c", image: "i", blob: "x")) == [])
        #expect(exchange.ask(Request(id: 3, nodeID: "d", image: "i", blob: "x")) == [])
        #expect(
            exchange.end(1, isComplete: true) == [Answer(id: 2, source: "b"), Answer(id: 3, source: "a")])
    }

    @Test func aBusySourceOfTheSameSiteIsAwaitedUntilItIsGone() {
        var exchange = ImageExchange(uploadLimit: 1)
        exchange.sites = ["b": "home", "c": "home", "d": "home"]
        for holder in ["a", "b"] { _ = exchange.apply(Self.report("i"), from: holder) }
        #expect(exchange.ask(Request(id: 1, nodeID: "c", image: "i", blob: "x")) == [Answer(id: 1, source: "b")])
        #expect(exchange.ask(Request(id: 2, nodeID: "d", image: "i", blob: "x")) == [])
        #expect(exchange.forget("b") == [Answer(id: 2, source: "a")])
    }

    @Test func theRarestBlobIsSentFirst() {
        var exchange = ImageExchange(uploadLimit: 1)
        _ = exchange.apply(Self.report("i"), from: "a")
        _ = exchange.ask(Request(id: 1, nodeID: "b", image: "i", blob: "common"))
        _ = exchange.ask(Request(id: 2, nodeID: "c", image: "i", blob: "rare"))
        _ = exchange.ask(Request(id: 3, nodeID: "d", image: "i", blob: "common"))
        // "b" sends what it has; "a" could send either.
        #expect(exchange.end(1, isComplete: true) == [Answer(id: 3, source: "b"), Answer(id: 2, source: "a")])
    }

    @Test func aNodeThatFailedIsAskedWhereNoOtherHasTheBlob() {
        var exchange = ImageExchange(uploadLimit: 1)
        _ = exchange.apply(Self.report("i"), from: "a")
        let first = Request(id: 1, nodeID: "b", image: "i", blob: "x", avoiding: ["a"])
        #expect(exchange.ask(first) == [Answer(id: 1, source: "a")])
        #expect(exchange.end(1, isComplete: false) == [])
        _ = exchange.apply(Self.report("i"), from: "c")
        #expect(
            exchange.ask(Request(id: 2, nodeID: "b", image: "i", blob: "x", avoiding: ["a"]))
                == [Answer(id: 2, source: "c")])
        // It waits for the good one, although the other is free.
        #expect(exchange.ask(Request(id: 3, nodeID: "d", image: "i", blob: "x", avoiding: ["a"])) == [])
        #expect(exchange.end(2, isComplete: false) == [Answer(id: 3, source: "c")])
    }

    @Test func waitingRequestsEndWhenTheLastSourceIsGone() {
        var exchange = ImageExchange(uploadLimit: 1)
        _ = exchange.apply(Self.report("i"), from: "a")
        _ = exchange.ask(Request(id: 1, nodeID: "b", image: "i", blob: "x"))
        _ = exchange.ask(Request(id: 2, nodeID: "c", image: "i", blob: "x"))
        #expect(exchange.forget("a") == [Answer(id: 2)])
        #expect(exchange.end(1, isComplete: false) == [])
        #expect(exchange.transferCount == 0 && exchange.waitingCount == 0)
        #expect(exchange.ask(Request(id: 3, nodeID: "c", image: "i", blob: "x")) == [Answer(id: 3)])
    }

    @Test func cancelledRequestLeavesTheQueue() {
        var exchange = ImageExchange(uploadLimit: 1)
        _ = exchange.apply(Self.report("i"), from: "a")
        _ = exchange.ask(Request(id: 1, nodeID: "b", image: "i", blob: "x"))
        _ = exchange.ask(Request(id: 2, nodeID: "c", image: "i", blob: "x"))
        #expect(exchange.end(2, isComplete: false) == [])
        #expect(exchange.end(1, isComplete: true) == [])
        #expect(exchange.waitingCount == 0)
    }

    /// Copies are known by the digest that they were asked for.
    @Test func anImageThatANodeMadeIsOfNoRegistry() {
        for nodes in [["a", "b"], ["b", "a"]] {
            var directory = ImageDirectory()
            for node in nodes {
                var image = Self.image("own")
                image.origins = node == "a" ? nil : ["app@own"]
                directory.apply(ImageReport(isWhole: true, images: [image]), from: node)
            }
            #expect(directory.all(named: "app:1").map(\.origins) == [[]])
        }
    }

    @Test func anImageIsFoundByTheDigestOfItsRegistry() {
        var directory = ImageDirectory()
        var image = Self.image("own")
        image.origins = ["app@list"]
        directory.apply(ImageReport(isWhole: true, images: [image], coming: ["next"]), from: "a")
        #expect(directory.holders(of: "list") == ["a"] && directory.has("a", "list") && directory.all().count == 1)
        #expect(directory.isComing("next") && !directory.isComing("own"))
        image.origins = nil
        directory.apply(ImageReport(isWhole: false, images: [image]), from: "a")
        #expect(directory.holders(of: "list") == [] && directory.holders(of: "own") == ["a"])
        directory.forget("a")
        #expect(!directory.isComing("next") && directory.holders(of: "own") == [])
    }

    @Test func aNameMeansTheImageThatWasStoredLast() {
        var directory = ImageDirectory()
        directory.apply(ImageReport(isWhole: true, images: [Self.image("old", at: 1)]), from: "a")
        directory.apply(ImageReport(isWhole: true, images: [Self.image("new", at: 2)]), from: "b")
        #expect(directory.digest(of: "app:1") == "new")
        #expect(directory.digest(of: "id of old") == "old")
        #expect(directory.digest(of: "app:2") == nil)
        directory.apply(ImageReport(isWhole: false, removed: ["new"]), from: "b")
        #expect(directory.digest(of: "app:1") == "old")
        directory.apply(ImageReport(isWhole: true), from: "a")
        #expect(directory.digest(of: "app:1") == nil)
        #expect(directory.all().isEmpty)
    }
}
