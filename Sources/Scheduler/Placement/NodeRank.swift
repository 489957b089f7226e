/// The scores of a node for a task, by the lists of `Ranking`. The node with the least rank is preferred.
struct NodeRank: Comparable {
    let drawbacks: UInt64
    let spread: UInt64
    let balance: UInt64
    /// Decides between equals, differently for each seed.
    let tie: UInt64
    /// Which node.
    let index: Int

    init(_ task: PendingTask, on node: NodeLoad, tie: UInt64, index: Int) {
        drawbacks = Ranking.drawbacks.score(task, on: node)
        spread = Ranking.spread.score(task, on: node)
        balance = Ranking.balance.score(task, on: node)
        self.tie = tie
        self.index = index
    }

    static func < (left: NodeRank, right: NodeRank) -> Bool {
        (left.drawbacks, left.spread, left.balance, left.tie, left.index)
            < (right.drawbacks, right.spread, right.balance, right.tie, right.index)
    }
}

/// A binary heap of nodes, the most preferred on top.
struct NodeHeap {
    private var ranks: [NodeRank] = []

    init(_ ranks: [NodeRank]) {
        self.ranks = ranks
        for parent in stride(from: ranks.count / 2 - 1, through: 0, by: -1) {
            siftDown(parent)
        }
    }

    var top: NodeRank? { ranks.first }

    /// Gives the top node a new rank, or removes it.
    mutating func replaceTop(by rank: NodeRank?) {
        if let rank {
            ranks[0] = rank
        } else {
            ranks.swapAt(0, ranks.count - 1)
            ranks.removeLast()
        }
        siftDown(0)
    }

    private mutating func siftDown(_ start: Int) {
        var parent = start
        while true {
            var least = parent
            for child in 2 * parent + 1...2 * parent + 2 where child < ranks.count && ranks[child] < ranks[least] {
                least = child
            }
            guard least != parent else { return }
            ranks.swapAt(parent, least)
            parent = least
        }
    }
}
