import Model

/// Decides which node sends a blob to which other one. Pure: requests and reports in, answers out.
///
/// Each node sends few blobs at a time, and has others wait. Who has received a blob is asked for it next, before the rest of the
/// image is there. So the number of sources doubles again and again, and no node sends much more than an image's size. Where
/// several blobs are waited for, a node sends the one that the fewest have.
struct ImageExchange {
    struct Request: Equatable {
        /// Chosen by the caller, unique.
        var id: UInt64
        /// The node that wants it.
        var nodeID: String
        /// The digest of the image that it belongs to.
        var image: String
        var blob: String
        /// Nodes that have failed to send it. They are asked where no other has it.
        var avoiding: Set<String> = []
    }

    struct Answer: Equatable {
        var id: UInt64
        /// The node that sends it; nil if none has it any more.
        var source: String?
    }

    /// The sites of the nodes that are not in the first one, by node ID.
    var sites: [String: String] = [:]

    private struct Transfer {
        var request: Request
        var source: String
    }

    /// The requests for one blob that have no source yet.
    private struct Queue {
        /// In the order in which they came.
        var requests: [Request] = []
        /// Includes the image of each request. A node that has neither one of these nor the blob need not look at the requests.
        var images: Set<String> = []
    }

    private(set) var directory = ImageDirectory()
    /// Blobs that a node has of an image that it does not have yet: the image, by node and blob.
    private var received: [String: [String: String]] = [:]
    /// Nodes in `received`, by blob.
    private var receivers: [String: Set<String>] = [:]
    /// Requests without a source, by blob.
    private var waiting: [String: Queue] = [:]
    private var transfers: [UInt64: Transfer] = [:]
    private var uploads: [String: Int] = [:]
    /// Blobs that one node sends at a time.
    private let uploadLimit: Int

    init(uploadLimit: Int) { self.uploadLimit = uploadLimit }

    /// A node wants a blob.
    mutating func ask(_ request: Request) -> [Answer] {
        let holders = senders(of: request)
        guard !holders.isEmpty else { return [Answer(id: request.id)] }
        let free = holders.filter { uploads[$0, default: 0] < uploadLimit }
        guard let source = free.min(by: { (uploads[$0, default: 0], $0) < (uploads[$1, default: 0], $1) }) else {
            waiting[request.blob, default: Queue()].requests.append(request)
            waiting[request.blob]?.images.insert(request.image)
            return []
        }
        return [begin(request, from: source)]
    }

    /// A transfer is over, or whoever asked has given up.
    ///
    /// - Parameter isComplete: whether the node has the blob now.
    mutating func end(_ id: UInt64, isComplete: Bool) -> [Answer] {
        guard let transfer = transfers.removeValue(forKey: id) else {
            withdraw(id)
            return []
        }
        uploads[transfer.source, default: 1] -= 1
        if uploads[transfer.source] == 0 { uploads[transfer.source] = nil }
        let request = transfer.request
        guard isComplete, !directory.has(request.nodeID, request.image) else { return use(transfer.source) }
        received[request.nodeID, default: [:]][request.blob] = request.image
        receivers[request.blob, default: []].insert(request.nodeID)
        return use(request.nodeID) + use(transfer.source)
    }

    /// An agent has said what images its node has.
    mutating func apply(_ report: ImageReport, from nodeID: String) -> [Answer] {
        directory.apply(report, from: nodeID)
        // What it received of these counts as part of the image from now on.
        for (blob, image) in received[nodeID] ?? [:] where directory.has(nodeID, image) { drop(blob, of: nodeID) }
        return use(nodeID) + (report.isWhole || !report.removed.isEmpty ? refuseHopeless() + useOtherSites() : [])
    }

    /// A node has taken a manifest for the cluster's registry, with all that it names.
    mutating func keep(_ image: HeldImage, on nodeID: String) -> [Answer] {
        directory.keep(image, on: nodeID)
        return use(nodeID)
    }

    /// The node is gone, with all that it has. What it sends at this moment ends by itself.
    mutating func forget(_ nodeID: String) -> [Answer] {
        directory.forget(nodeID)
        for blob in (received[nodeID] ?? [:]).keys { drop(blob, of: nodeID) }
        return refuseHopeless() + useOtherSites()
    }

    /// Has nodes send to other sites that have lost their own sources.
    private mutating func useOtherSites() -> [Answer] {
        guard !sites.isEmpty else { return [] }
        return Set(waiting.values.flatMap(\.requests).flatMap(senders)).sorted().flatMap { use($0) }
    }

    /// Blobs that are on their way.
    var transferCount: Int { transfers.count }
    var waitingCount: Int { waiting.values.reduce(0) { $0 + $1.requests.count } }

    /// Nodes that may send the requested content: those of the same site if there are any.
    private func senders(of request: Request) -> Set<String> {
        var holders = directory.holders(of: request.image).union(receivers[request.blob] ?? [])
        holders.remove(request.nodeID)
        let good = holders.subtracting(request.avoiding)
        guard !good.isEmpty, !sites.isEmpty else { return good.isEmpty ? holders : good }
        let near = good.filter { sites[$0] == sites[request.nodeID] }
        return near.isEmpty ? good : near
    }

    private func maySend(_ nodeID: String, _ request: Request) -> Bool {
        guard nodeID != request.nodeID else { return false }
        guard directory.has(nodeID, request.image) || received[nodeID]?[request.blob] != nil else { return false }
        let isPreferred = !request.avoiding.contains(nodeID) && sites[nodeID] == sites[request.nodeID]
        return isPreferred || senders(of: request).contains(nodeID)
    }

    private mutating func begin(_ request: Request, from source: String) -> Answer {
        transfers[request.id] = Transfer(request: request, source: source)
        uploads[source, default: 0] += 1
        return Answer(id: request.id, source: source)
    }

    /// Has a node send what others wait for, as far as it may.
    private mutating func use(_ nodeID: String) -> [Answer] {
        var answers: [Answer] = []
        while uploads[nodeID, default: 0] < uploadLimit {
            var best: (rarity: Int, blob: String, place: Int)?
            for (blob, queue) in waiting {
                guard received[nodeID]?[blob] != nil || queue.images.contains(where: { directory.has(nodeID, $0) }),
                    let place = queue.requests.firstIndex(where: { maySend(nodeID, $0) })
                else { continue }
                let copies = directory.holders(of: queue.requests[place].image).count + (receivers[blob]?.count ?? 0)
                if let best, (best.rarity, best.blob) < (copies, blob) { continue }
                best = (copies, blob, place)
            }
            guard let best, let request = waiting[best.blob]?.requests.remove(at: best.place) else { break }
            if waiting[best.blob]?.requests.isEmpty == true { waiting[best.blob] = nil }
            answers.append(begin(request, from: nodeID))
        }
        return answers
    }

    /// Ends the wait for what no node has any more.
    private mutating func refuseHopeless() -> [Answer] {
        var answers: [Answer] = []
        for (blob, queue) in waiting {
            let hopeless = queue.requests.filter { senders(of: $0).isEmpty }
            guard !hopeless.isEmpty else { continue }
            answers += hopeless.map { Answer(id: $0.id) }
            let rest = queue.requests.filter { request in !hopeless.contains { $0.id == request.id } }
            waiting[blob] = rest.isEmpty ? nil : Queue(requests: rest, images: queue.images)
        }
        return answers.sorted { $0.id < $1.id }
    }

    private mutating func withdraw(_ id: UInt64) {
        for (blob, queue) in waiting {
            guard let place = queue.requests.firstIndex(where: { $0.id == id }) else { continue }
            waiting[blob]?.requests.remove(at: place)
            if queue.requests.count == 1 { waiting[blob] = nil }
            return
        }
    }

    private mutating func drop(_ blob: String, of nodeID: String) {
        received[nodeID]?[blob] = nil
        if received[nodeID]?.isEmpty == true { received[nodeID] = nil }
        receivers[blob]?.remove(nodeID)
        if receivers[blob]?.isEmpty == true { receivers[blob] = nil }
    }
}
