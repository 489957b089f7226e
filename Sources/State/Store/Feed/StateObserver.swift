/// Hears of every applied change, on the thread that applies: it must not take long.
public protocol StateObserver: AnyObject, Sendable {
    /// One transaction: what it wrote to parts, and the objects that it changed. The store shows them already.
    func applied(_ writes: [RowWrite], _ changes: [Change], revision: UInt64)
    /// The state was replaced as a whole.
    func replaced()
}
